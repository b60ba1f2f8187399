// A stream of NATS JetStream with three replicas: seaworthy-chaos run --system nats [--variant crash]
import { connectLines, defineTest } from '@seaworthy/chaos/runner';

/** @import { Client, Endpoint, SystemDescription, SystemNode, TestDefinition } from '@seaworthy/chaos/runner' */

const STREAM_NOT_FOUND = 10059;
/** @param {SystemNode['nodes'][number]} node */
const route = ({ host, ports }) => `nats://${host}:${ports.route}`;

/** @type {SystemDescription} */
export const system = {
  name: 'nats',
  requires: { 'nats-server': 'apt-get install nats-server' },
  ports: { client: 4222, route: 6222 },
  command: (node) => [
    ...['nats-server', '--name', node.id, '--addr', node.host, '--port', node.ports.client],
    ...['--jetstream', '--store_dir', node.dataDir, '--cluster_name', 'test', '--cluster', route(node)],
    ...['--routes', node.nodes.map(route).join(',')],
  ],
};

/** @type {(node: Endpoint, subject: string, body: unknown, signal: AbortSignal) => Promise<any>} */
async function request(node, subject, body, signal) {
  const lines = await connectLines(node, signal);
  const json = JSON.stringify(body);
  const inbox = `_INBOX.${crypto.randomUUID()}`;
  lines.write(
    `CONNECT {"verbose":false}\r\nSUB ${inbox} 1\r\nPUB ${subject} ${inbox} ${json.length}\r\n${json}\r\n`,
  );
  while (!(await lines.next()).startsWith('MSG '));
  const answer = JSON.parse(await lines.next().finally(lines.close));
  // A missing stream is a valid answer, and counts as an empty set.
  if (answer.error && answer.error.err_code !== STREAM_NOT_FOUND) throw new Error(answer.error.description);
  return answer;
}

// Each element is a message on a subject of its own, so the stream's list of subjects is the set.
const stream = { name: 'set', subjects: ['set.>'], num_replicas: 3 };
/** @type {Client} */
const client = (node) => ({
  setup: (signal) => request(node, '$JS.API.STREAM.CREATE.set', stream, signal),
  async invoke({ f, key, value }, signal) {
    if (f === 'add') {
      const { seq } = await request(node, `set.${key}.${value}`, value, signal);
      return { type: seq ? 'ok' : 'info' };
    }
    const filter = { subjects_filter: `set.${key}.*` };
    const { cluster, state, error } = await request(node, '$JS.API.STREAM.INFO.set', filter, signal);
    if (!error && !cluster?.leader) return { type: 'fail', error: 'the stream has no leader' };
    return {
      type: 'ok',
      value: Object.keys(state?.subjects ?? {}).map((name) => name.split('.').slice(-1)[0]),
    };
  },
});

// An election takes up to 9 s, in which nothing succeeds.
/** @type {TestDefinition} */
const test = { system, client, workload: 'set', timeLimit: 12, minOperations: 20, tolerates: 0 };

/** INVALID: JetStream acknowledges a message before it is synced to any disk. */
export default defineTest({ ...test, nemesis: ['power-loss-all'] });

/** VALID: when only the processes die, the kernel still has what they wrote. */
export const crash = defineTest({ ...test, nemesis: ['kill-all'] });
