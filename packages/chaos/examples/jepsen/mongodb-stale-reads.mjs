// "Jepsen: MongoDB stale reads" (2015), https://aphyr.com/posts/322-call-me-maybe-mongodb-stale-reads
// It reports stale and dirty reads. This test mostly finds dirty reads, which return a value that is later rolled back.
import { defineTest, nemesis } from '@seaworthy/chaos/runner';
import { MongoClient } from 'mongodb';

import { system } from './mongodb-rollback.mjs';

/** @import { Connection, Endpoint, TestDefinition } from '@seaworthy/chaos/runner' */

/** @type {(node: Endpoint, level: 'local' | 'linearizable') => Connection} */
function connect({ host, port }, level) {
  const mongo = new MongoClient(`mongodb://${host}:${port}/test?replicaSet=rs0&w=majority`);
  const registers = mongo.db().collection('registers');
  /** @type {Record<string, (key: any, value: any) => Promise<any>>} */
  const functions = {
    read: async (_id) => (await registers.findOne({ _id }, { readConcern: { level } }))?.value ?? null,
    write: async (_id, value) => void (await registers.updateOne({ _id }, change(value), { upsert: true })),
    cas: async (_id, [value, next]) => (await registers.updateOne({ _id, value }, change(next))).matchedCount,
  };
  return {
    setup: () => mongo.db().createCollection('registers'),
    async invoke({ f, key, value }) {
      const result = await functions[f](key, value);
      // An update that matches nothing is a local read at every level, so it says nothing about the register.
      if (f === 'cas' && result === 0) return { type: 'fail', error: 'no match' };
      return { type: 'ok', value: result };
    },
    close: () => mongo.close(),
  };
}

/**
 * Incrementing the version forces the primary to replicate the write, even if the value does not change.
 * @param {number} value
 */
const change = (value) => ({ $set: { value }, $inc: { version: 1 } });

/** @type {TestDefinition} */
const test = {
  system,
  workload: 'register',
  tolerates: 0,
  keys: 4,
  rate: 60,
  timeLimit: 60,
  startTimeoutMs: 90_000,
  // MongoDB deadlocks with libfaketime, which clock faults need.
  nemesis: nemesis({ except: ['clock'] }),
};

/** INVALID: although writes wait for a majority, a primary that is cut off serves dirty and stale reads. */
export default defineTest({ ...test, client: (node) => connect(node, 'local') });

/** VALID: the primary answers a read only after a majority has confirmed that it still leads. */
export const safe = defineTest({ ...test, client: (node) => connect(node, 'linearizable') });
