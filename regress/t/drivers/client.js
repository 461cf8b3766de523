// client.js - repeats a query through the pool of node-pg or postgres.js; see "run".

const [driver, url, code, sql, pause] = process.argv.slice(2);

function withNodePg() {
	// Without a listener, the end of an idle session would end the program.
	const plain = `const pool = new pg.Pool({ connectionString: url });
	    pool.on('error', () => {})`;
	const pool = new Function('pg', 'url', `${code || plain}; return pool`)(require('pg'), url);

	return () => pool.query({ text: sql, rowMode: 'array' }).then(result => result.rows);
}

function withPostgresJs() {
	// By default it prints the server's notices, whose lines would count as failed requests.
	const pool = import('postgres').then(module => module.default(url, { onnotice() {} }));

	// This is how a tagged template calls the pool, which then prepares the query.
	return async () => (await pool)(Object.assign([sql], { raw: [sql] })).values();
}

const query = driver === 'node-pg' ? withNodePg() : withPostgresJs();

function attempt() {
	query().then(rows => console.log(rows[0][0]), error => console.log(error.message))
	    .then(() => setTimeout(attempt, pause * 1000));
}

attempt();
