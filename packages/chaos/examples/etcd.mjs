// Tests three nodes of etcd as local processes: node etcd.mjs
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';

import {
  chooseEnvironment,
  exitCodeOf,
  planFaults,
  plannedNemesis,
  runExperiment,
  summarize,
} from '@seaworthy/chaos';

if (spawnSync('etcd', ['--version']).error) {
  console.error('etcd is missing. On Debian: apt-get install etcd-server');
  process.exit(255);
}

// All members of etcd must know a member by the same URL, but the runner gives each link an address of its own. So the URLs
// name Unix sockets in the working directory, and the sockets in each node's directory lead to the addresses of its links.
const sockets = mkdtempSync(join(tmpdir(), 'etcd-'));
const urlOf = (id) => `unix://${id}:2380`;

function socketFolder(id, peers) {
  const folder = join(sockets, id);
  if (mkdirSync(folder, { recursive: true }) === undefined) return folder;
  for (const [peer, address] of peers) {
    const [host, port] = address.split(':');
    createServer((socket) => pipeline(socket, connect({ host, port, noDelay: true }), socket, () => {}))
      .listen(join(folder, `${peer}:2380`))
      .unref();
  }
  return folder;
}

/** Calls etcd's JSON gateway. */
async function call(clientUrl, path, request, signal) {
  const options = { method: 'POST', body: JSON.stringify(request), signal };
  const response = await fetch(`${clientUrl}/v3/${path}`, options);
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

const system = {
  name: 'etcd',
  electionTimeoutMs: 500,
  runtime: 'native',
  command: ({ id, clientUrl, listenPeers, peers, dataDir }) => ({
    argv: [
      ...['sh', '-c', 'cd "$0" && exec "$@"', socketFolder(id, peers)],
      ...['etcd', '--name', id, '--data-dir', dataDir, '--logger', 'zap'],
      ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
      ...['--listen-peer-urls', `http://${listenPeers}`, '--initial-advertise-peer-urls', urlOf(id)],
      ...['--initial-cluster', [...peers.keys()].map((peer) => `${peer}=${urlOf(peer)}`).join(',')],
      ...['--election-timeout', '500', '--heartbeat-interval', '50', '--pre-vote'],
    ],
  }),
  async status(clientUrl, signal) {
    const { header, leader, raftTerm } = await call(clientUrl, 'maintenance/status', {}, signal);
    const role = leader === header.member_id ? 'leader' : 'follower';
    return { node: header.member_id, role, term: Number(raftTerm) };
  },
};

const encode = (text) => Buffer.from(text).toString('base64');

class Client {
  async open({ nodes, timeoutMs }) {
    this.url = nodes[0].clientUrl;
    this.timeoutMs = timeoutMs;
  }

  // The runner records a rejection as `info`, or as `fail` if the operation is a read.
  async invoke({ f, key: name, value, expected }) {
    const kv = (path, request) => call(this.url, `kv/${path}`, request, AbortSignal.timeout(this.timeoutMs));
    const key = encode(name);
    if (f === 'get') {
      const { kvs } = await kv('range', { key });
      return { type: 'ok', value: kvs ? Buffer.from(kvs[0].value, 'base64').toString() : null };
    }
    const compare = f === 'cas' ? [{ key, target: 'VALUE', value: encode(expected) }] : [];
    const success = [{ requestPut: { key, value: encode(value) } }];
    const { succeeded = false } = await kv('txn', { compare, success });
    return f === 'cas' ? { type: 'ok', value: succeeded } : { type: 'ok' };
  }

  async setup() {}
  async teardown() {}
  async close() {}
}

const nodes = ['n1', 'n2', 'n3'];
const seed = 1;
const timeLimitSeconds = 40;
const partitions = ['leader', 'one', 'halves', 'one-way', 'majorities-ring'].map((how) => `partition-${how}`);
const kinds = [...partitions, 'kill', 'pause'];
const { experiment, results, folder } = await runExperiment(
  {
    name: 'etcd',
    nodes,
    makeEnvironment: (options) => chooseEnvironment('local', { ...options, system }),
    makeClient: () => new Client(),
    workload: 'register',
    nemesis: plannedNemesis(planFaults({ seed, nodes, durationMs: 1000 * timeLimitSeconds, kinds })),
    seed,
    timeLimitSeconds,
    concurrency: 6,
    ratePerSecond: 30,
    minOperations: 50,
    hasRaftLogs: false,
  },
  { store: 'store' },
).finally(() => rmSync(sockets, { recursive: true }));
console.log(summarize(experiment, results, folder.file('report')));
process.exitCode = exitCodeOf(results.verdict);
