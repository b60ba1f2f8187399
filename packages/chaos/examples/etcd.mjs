// etcd, through its JSON gateway: seaworthy-chaos run --system etcd [--variant serializable]
import { defineTest } from '@seaworthy/chaos/runner';

/** @import { Client, Endpoint, SystemDescription, SystemNode, TestDefinition } from '@seaworthy/chaos/runner' */

/** @type {(node: SystemNode['nodes'][number], name: string) => string} */
const url = ({ host, ports }, name) => `http://${host}:${ports[name]}`;
/** @param {unknown} value */
const encode = (value) => btoa(String(value));

/** @type {(node: Endpoint, path: string, request: object, signal: AbortSignal) => Promise<any>} */
async function call(node, path, request, signal) {
  const response = await fetch(`${node.url}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(request),
    signal,
  });
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

/** @type {SystemDescription} */
const system = {
  name: 'etcd',
  requires: { etcd: 'apt-get install etcd-server' },
  needsOwnAddress: true,
  ports: { client: 2379, peer: 2380 },
  command: (node) => [
    ...['etcd', '--name', node.id, '--data-dir', node.dataDir, '--pre-vote'],
    ...['--listen-client-urls', url(node, 'client'), '--advertise-client-urls', url(node, 'client')],
    ...['--listen-peer-urls', url(node, 'peer'), '--initial-advertise-peer-urls', url(node, 'peer')],
    ...['--initial-cluster', node.nodes.map((peer) => `${peer.id}=${url(peer, 'peer')}`).join(',')],
    ...['--election-timeout', '500', '--heartbeat-interval', '50'],
  ],
  async status(node, signal) {
    const { header, leader, raftTerm } = await call(node, 'maintenance/status', {}, signal);
    return { isLeader: leader === header.member_id, term: Number(raftTerm) };
  },
};

/** @type {(serializable: boolean) => Client} */
const client = (serializable) => (node) => ({
  async invoke({ f, key: name, value }, signal) {
    const key = encode(name);
    if (f === 'read') {
      const { kvs } = await call(node, 'kv/range', { key, serializable }, signal);
      return { type: 'ok', value: kvs ? Number(atob(kvs[0].value)) : null };
    }
    const [expected, next] = Array.isArray(value) ? value : [null, value];
    const compare = f === 'cas' ? [{ key, target: 'VALUE', value: encode(expected) }] : [];
    const success = [{ requestPut: { key, value: encode(next) } }];
    const { succeeded = false } = await call(node, 'kv/txn', { compare, success }, signal);
    return f === 'cas' ? { type: 'ok', value: succeeded } : { type: 'ok' };
  },
});

/** @type {TestDefinition} */
const test = {
  system,
  workload: 'register',
  tolerates: 0,
  nemesis: ['partition-leader', 'kill', 'pause'],
  timeLimit: 20,
  operationTimeoutMs: 500,
};

/** VALID: reads are linearizable by default. */
export default defineTest({ ...test, client: client(false) });

/** INVALID: a member that is cut off answers serializable reads with old values. */
export const serializable = defineTest({ ...test, client: client(true) });
