// client.js - repeats a query through the pool of node-pg; see "run".

const [url, code, sql, pause] = process.argv.slice(2);
const pool = new Function('pg', 'url', `${code}; return pool`)(require('pg'), url);

function attempt() {
	pool.query({ text: sql, rowMode: 'array' })
	    .then(result => console.log(result.rows[0][0]),
		error => console.log(error.message))
	    .then(() => setTimeout(attempt, pause * 1000));
}

attempt();
