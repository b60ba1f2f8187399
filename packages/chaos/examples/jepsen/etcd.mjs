// "Jepsen: etcd and Consul" (2014), https://aphyr.com/posts/316-jepsen-etcd-and-consul
// etcd answered reads from a member's own state, without a quorum, so they could be stale.
// Today it does so only for reads that ask to be `serializable`.
import { defineTest } from '@seaworthy/chaos/runner';
import { Etcd3 } from 'etcd3';

/** @import { Client, Endpoint, TestDefinition } from '@seaworthy/chaos/runner' */

// The driver's default policy repeats a failed call, which could apply one write twice.
/** @type {any} */
const once = { execute: (/** @type {() => unknown} */ call) => call() };
/** @param {Endpoint} node */
const connect = ({ url }) =>
  new Etcd3({
    hosts: url,
    faultHandling: { global: once, host: () => once },
    defaultCallOptions: () => ({ deadline: Date.now() + 2000 }),
    grpcOptions: { 'grpc.use_local_subchannel_pool': 1 },
  });

/** @param {Endpoint} node */
async function status(node) {
  const etcd = connect(node);
  const { header, leader, raftTerm } = await etcd.maintenance.status().finally(() => etcd.close());
  return { isLeader: leader === header.member_id, term: Number(raftTerm) };
}

/** @type {(serializable: boolean) => Client} */
const client = (serializable) => (node) => {
  const etcd = connect(node);
  /** @type {Record<string, (key: any, value: any) => Promise<any>>} */
  const functions = {
    read: (key) => etcd.get(key).serializable(serializable).number(),
    async write(key, value) {
      await etcd.put(key).value(value);
    },
    async cas(key, [expected, next]) {
      const swap = etcd.if(key, 'Value', '==', String(expected)).then(etcd.put(key).value(next));
      return (await swap.commit()).succeeded;
    },
  };
  return {
    invoke: async ({ f, key, value }) => ({ type: 'ok', value: await functions[f](key, value) }),
    close: () => etcd.close(),
  };
};

/** @type {TestDefinition} */
const test = {
  compose: `${import.meta.dirname}/etcd/compose.yml`,
  nodes: ['etcd1', 'etcd2', 'etcd3'],
  system: { name: 'etcd', ports: { client: 2379 }, status },
  workload: 'register',
  tolerates: 0,
  rate: 50,
  minOperations: 100,
  timeLimit: 60,
};

/** INVALID: a member that is cut off, or lags, returns old values. */
export default defineTest({ ...test, client: client(true) });

/** VALID: a quorum confirms each read, which is the default. */
export const safe = defineTest({ ...test, client: client(false) });
