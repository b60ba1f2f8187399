// "Jepsen: MongoDB" (2013), https://aphyr.com/posts/284-call-me-maybe-mongodb
import { defineTest, nemesis } from '@seaworthy/chaos/runner';
import { MongoClient } from 'mongodb';

/** @import { Connection, Endpoint, SystemDescription, TestDefinition } from '@seaworthy/chaos/runner' */

/** @type {(node: Endpoint, command: object) => Promise<any>} */
async function admin({ host, port }, command) {
  const mongo = new MongoClient(
    `mongodb://${host}:${port}/?directConnection=true&serverSelectionTimeoutMS=2000`,
  );
  const database = mongo.db('admin');
  return await database.command(command).finally(() => mongo.close());
}

/** @type {SystemDescription} */
export const system = {
  name: 'mongodb',
  requires: { mongod: 'micromamba install -c conda-forge mongodb' },
  needsOwnAddress: true,
  ports: { client: 27017 },
  command: ({ host, ports, dataDir }) => [
    ...['mongod', '--replSet', 'rs0', '--bind_ip', host, '--port', ports.client, '--dbpath', dataDir],
    ...['--nounixsocket', '--quiet', '--wiredTigerCacheSizeGB', '0.25', '--oplogSize', '64'],
  ],
  form(nodes) {
    const members = nodes.map((node, _id) => ({ _id, host: `${node.peerHost}:${node.peerPorts.client}` }));
    const settings = { electionTimeoutMillis: 3000, heartbeatIntervalMillis: 500 };
    return admin(nodes[0], { replSetInitiate: { _id: 'rs0', members, settings } });
  },
  async status(node) {
    const { myState, term } = await admin(node, { replSetGetStatus: 1 });
    return { isLeader: myState === 1, term };
  },
};

/** @type {(node: Endpoint, w: number | string) => Connection} */
function connect({ host, port }, w) {
  const mongo = new MongoClient(`mongodb://${host}:${port}/test?replicaSet=rs0&w=${w}`);
  const sets = mongo.db().collection('sets');
  return {
    setup: () => mongo.db().createCollection('sets', { writeConcern: { w: 'majority' } }),
    /** @param {{ f: string, key?: any, value?: any }} operation */
    async invoke({ f, key: _id, value }) {
      if (f === 'add') {
        await sets.updateOne({ _id }, { $push: { elements: value } }, { upsert: true });
        return { type: 'ok' };
      }
      const set = await sets.findOne({ _id }, { readConcern: { level: 'majority' } });
      return { type: 'ok', value: set?.elements ?? [] };
    },
    close: () => mongo.close(),
  };
}

/** @type {TestDefinition} */
const test = {
  system,
  workload: 'set',
  tolerates: 0,
  rate: 40,
  concurrency: 6,
  timeLimit: 45,
  startTimeoutMs: 90_000,
  // MongoDB deadlocks with libfaketime, which clock faults need.
  nemesis: nemesis({ except: ['clock'] }),
};

/** INVALID: a primary that is cut off acknowledges writes, and rolls them back when it rejoins. */
export default defineTest({ ...test, client: (node) => connect(node, 1) });

/** VALID: every later primary has the writes that a majority has acknowledged. */
export const safe = defineTest({ ...test, client: (node) => connect(node, 'majority') });
