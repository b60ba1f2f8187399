// "Jepsen: Postgres" (2013), https://aphyr.com/posts/282-call-me-maybe-postgres
// When the acknowledgement of a commit is lost, the client sees an error although the write took effect.
// PostgreSQL is correct here. The mistake is the application's, which reports such a write as failed.
import { defineTest } from '@seaworthy/chaos/runner';

/** @import { Client, TestDefinition } from '@seaworthy/chaos/runner' */

/** @param {string} name */
const file = (name) => `${import.meta.dirname}/postgres-app/${name}`;
/** @type {Record<string, 'ok' | 'fail' | 'info'>} */
const TYPE_OF = { done: 'ok', failed: 'fail', unknown: 'info' };

/** @type {Client} */
const client = ({ url }) => ({
  async invoke({ f, key, value }, signal) {
    const [method, path] = f === 'add' ? ['PUT', `${key}/${value}`] : ['GET', key];
    const response = await fetch(`${url}/${path}`, { method, signal });
    const { outcome, items, error } = /** @type {any} */ (await response.json());
    return { type: TYPE_OF[outcome], value: items, error };
  },
});

/** @type {TestDefinition} */
const test = {
  name: 'postgres-app',
  nodes: { db: ['db'], app: ['app'] },
  clientRoles: ['app'],
  client,
  workload: 'set',
  tolerates: 0,
  rate: 30,
  minOperations: 100,
  timeLimit: 45,
  operationTimeoutMs: 3000,
};

/** INVALID: items that the application reported as failed are in the database. */
export default defineTest({ ...test, compose: file('compose.yml') });

/** VALID: the application reports the outcome as unknown. */
export const safe = defineTest({ ...test, compose: [file('compose.yml'), file('safe.yml')] });
