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


def with_psycopg():
    import psycopg
    connection = None

    def query():
        nonlocal connection
        if connection is None or connection.closed:
            connection = psycopg.connect(url)
        answer = connection.execute(sql).fetchone()[0]
        connection.commit()
        return answer
    return query


def with_django():
    import dj_database_url
    from django import conf, db
    conf.settings.configure(DATABASES={'default': dj_database_url.parse(url)})

    def query():
        try:
            with db.connection.cursor() as cursor:
                cursor.execute(sql)
                return cursor.fetchone()[0]
        finally:
            # Django does this after each request, and so connects every time.
            db.close_old_connections()
    return query


def with_sqlalchemy():
    import sqlalchemy
    names = {'sqlalchemy': sqlalchemy, 'url': url}
    exec(code or 'engine = sqlalchemy.create_engine(url)', names)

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


attempt = globals()['with_' + driver]()
while True:
    try:
        print(attempt())
    except Exception as error:
        print(repr(error))
    time.sleep(float(pause))
