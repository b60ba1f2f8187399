// Tests a stream on three nodes of NATS JetStream as local processes: node nats.mjs
// It needs the NATS client: npm install @nats-io/transport-node @nats-io/jetstream
import { spawnSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';

import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { chooseEnvironment, exitCodeOf, plannedNemesis, runExperiment, summarize } from '@seaworthy/chaos';

// Debian installs it in /usr/sbin.
const env = { PATH: `${process.env.PATH}:/usr/sbin` };
if (spawnSync('nats-server', ['--version'], { env }).error) {
  console.error('nats-server is missing. On Debian: apt-get install nats-server');
  process.exit(255);
}

const STREAM = 'operations';

const connectTo = (clientUrl, timeout) =>
  connect({ servers: new URL(clientUrl).host, reconnect: false, timeout });

const system = {
  name: 'nats',
  electionTimeoutMs: 4000,
  runtime: 'native',
  command: ({ id, clusterId, listenClients, listenPeers, peers, dataDir }) => ({
    argv: [
      ...['nats-server', '--name', id, '--jetstream', '--store_dir', dataDir],
      ...['--addr', listenClients.split(':')[0], '--port', listenClients.split(':')[1]],
      ...['--cluster_name', clusterId, '--cluster', `nats://${listenPeers}`],
      ...['--routes', [...peers.values()].map((address) => `nats://${address}`).join(',')],
      // Nodes gossip their addresses and would then connect past the runner's links. The node does not listen on this one.
      ...['--cluster_advertise', listenPeers.replace('127.0.0.1', '127.0.0.2')],
    ],
    env,
  }),
  // The leader is that of the stream. JetStream answers only while it has a quorum; the node is up without one.
  async status(clientUrl) {
    const connection = await connectTo(clientUrl, 1000);
    try {
      const node = connection.info.server_name;
      const leader = await leaderOfStream(connection).catch(() => undefined);
      return { node, role: leader === node ? 'leader' : 'follower', term: 0 };
    } finally {
      await connection.close();
    }
  },
};

/** Creates the stream if it does not exist yet. */
async function leaderOfStream(connection) {
  const { streams } = await jetstreamManager(connection, { checkAPI: false, timeout: 200 });
  const { cluster } = await streams.info(STREAM).catch((error) => {
    if (error.status !== 404) throw error;
    return streams.add({ name: STREAM, subjects: [STREAM], num_replicas: 3 });
  });
  return cluster.leader;
}

/** Waits for a leader: without one, no node takes the message, and the client reports that JetStream is not enabled. */
async function append(jetstream, message, signal) {
  try {
    return await jetstream.publish(STREAM, message);
  } catch (error) {
    if (error.name !== 'JetStreamNotEnabled') throw error;
    await delay(200, undefined, { signal });
    return await append(jetstream, message, signal);
  }
}

/** Appends each operation to the stream, and replays the stream up to there to learn its result. */
class Client {
  values = new Map();
  replayed = 0;

  async open({ nodes, timeoutMs }) {
    this.url = nodes[0].clientUrl;
    this.timeoutMs = timeoutMs;
  }

  // The runner records a rejection as `info`, or as `fail` if the operation is a read.
  async invoke(operation, signal) {
    if (this.connection?.isClosed() !== false) this.connection = await connectTo(this.url, this.timeoutMs);
    const manager = await jetstreamManager(this.connection, { checkAPI: false, timeout: this.timeoutMs });
    const { seq } = await append(manager.jetstream(), JSON.stringify(operation), signal);
    signal.throwIfAborted();
    while (this.replayed < seq - 1) {
      const message = await manager.streams.getMessage(STREAM, { seq: this.replayed + 1 });
      signal.throwIfAborted();
      this.apply(message.json());
    }
    return { type: 'ok', value: this.apply(operation) };
  }

  apply({ f, key, value, expected }) {
    this.replayed += 1;
    const current = this.values.get(key) ?? null;
    if (f === 'get') return current;
    if (f === 'cas' && current !== expected) return false;
    this.values.set(key, value);
    return true;
  }

  async setup() {}
  async teardown() {}
  async close() {
    await this.connection?.close();
  }
}

// An election takes up to 9 s, so the leader is cut off for longer than `planFaults` would.
const follower = { prefer: 'follower', draw: 0 };
const leader = { prefer: 'leader', draw: 0 };
const plan = [
  [1, 14, { kind: 'partition-leader', target: leader }],
  [20, 22, { kind: 'partition-halves', order: ['n1', 'n2', 'n3'] }],
  [25, 27, { kind: 'partition-one-way', target: leader, way: 'mute' }],
  [30, 32, { kind: 'kill', target: follower }],
  [35, 37, { kind: 'pause', target: leader }],
].map(([from, to, action], index) => ({
  id: `f${index + 1}`,
  startMs: 1000 * from,
  stopMs: 1000 * to,
  action,
}));

const { experiment, results, folder } = await runExperiment(
  {
    name: 'nats',
    nodes: ['n1', 'n2', 'n3'],
    makeEnvironment: (options) => chooseEnvironment('local', { ...options, system }),
    makeClient: () => new Client(),
    workload: 'register',
    nemesis: plannedNemesis(plan),
    seed: 1,
    timeLimitSeconds: 38,
    concurrency: 6,
    ratePerSecond: 30,
    minOperations: 50,
    hasRaftLogs: false,
  },
  { store: 'store' },
);
console.log(summarize(experiment, results, folder.file('report')));
process.exitCode = exitCodeOf(results.verdict);
