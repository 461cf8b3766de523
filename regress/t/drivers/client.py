"""Repeats a query through the pool of a Python driver; see "run"."""

import sys
import textwrap
import time

driver, url, code, sql, pause = sys.argv[1:]


def with_psycopg2():
    import psycopg2.pool
    pool = None

    def query():
        nonlocal pool
        pool = pool or psycopg2.pool.SimpleConnectionPool(1, 4, url)
        connection = pool.getconn()
        try:
            cursor = connection.cursor()
            cursor.execute(sql)
            connection.commit()
            return cursor.fetchone()[0]
        finally:
            pool.putconn(connection)
    return query


def with_sqlalchemy():
    import sqlalchemy
    names = {'sqlalchemy': sqlalchemy, 'url': url}
    exec(code, names)

    def query():
        with names['engine'].begin() as connection:
            return connection.execute(sqlalchemy.text(sql)).scalar()
    return query


def with_asyncpg():
    import asyncio
    import socket
    import asyncpg
    names = {'asyncpg': asyncpg, 'socket': socket, 'url': url}
    body = textwrap.indent(code + '\nreturn pool', ' ')
    exec('async def create():\n' + body, names)
    run = asyncio.new_event_loop().run_until_complete
    pool = run(names['create']())
    return lambda: run(pool.fetchval(sql))


attempt = {'psycopg2': with_psycopg2, 'sqlalchemy': with_sqlalchemy,
           'asyncpg': with_asyncpg}[driver]()
while True:
    try:
        print(attempt())
    except Exception as error:
        print(repr(error))
    time.sleep(float(pause))
