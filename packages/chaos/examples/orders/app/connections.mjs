import pg from 'pg';

/** @param {Error} error */
export const log = (error) => console.error(error.message);

export const redis = { host: 'queue', retryStrategy: () => 500 };

const timeouts = { connectionTimeoutMillis: 1000, query_timeout: 1000 };
export const db = new pg.Pool({ host: 'db', user: 'postgres', ...timeouts }).on('error', log);
