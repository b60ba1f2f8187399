import { fileURLToPath } from 'node:url';

import { chooseEnvironment, planFaults, plannedNemesis, runExperiment } from '@seaworthy/chaos';

/** @import { SystemUnderTest, TestClient } from '@seaworthy/chaos' */

const program = fileURLToPath(new URL('store.mjs', import.meta.url));

/**
 * How a node is started, and how it is asked who leads.
 * @type {SystemUnderTest}
 */
const system = {
  name: 'own-store',
  electionTimeoutMs: 500,
  runtime: 'node',
  command: ({ id, listenClients, listenPeers, peers }) => ({
    argv: [process.execPath, program, id, listenClients, listenPeers, peers.get('n1') ?? ''],
  }),
  async status(clientUrl, signal) {
    const response = await fetch(new URL('/status', clientUrl), { signal });
    return JSON.parse(await response.text());
  },
};

/** How operations reach the store. */
class Client {
  url = '';
  timeoutMs = 0;

  /** @type {TestClient['open']} */
  async open({ nodes, timeoutMs }) {
    this.url = nodes[0].clientUrl;
    this.timeoutMs = timeoutMs;
  }

  /** @type {TestClient['invoke']} */
  async invoke(operation) {
    const request = { method: 'POST', body: JSON.stringify(operation) };
    try {
      const response = await fetch(this.url, { ...request, signal: AbortSignal.timeout(this.timeoutMs) });
      if (!response.ok) throw new Error(await response.text());
      return { type: 'ok', value: JSON.parse(await response.text()) };
    } catch (error) {
      // A write without an answer may have happened; a read did no harm.
      return { type: operation.f === 'get' ? 'fail' : 'info', error: String(error) };
    }
  }

  async setup() {}
  async teardown() {}
  async close() {}
}

const nodes = ['n1', 'n2', 'n3'];
const seed = 1;
const timeLimitSeconds = Number(process.argv[2] ?? 20);
const { results, folder } = await runExperiment(
  {
    name: 'own-store',
    nodes,
    makeEnvironment: (options) => chooseEnvironment('local', { ...options, system }),
    makeClient: () => new Client(),
    workload: 'register',
    tolerates: 0,
    nemesis: plannedNemesis(
      planFaults({ seed, nodes, durationMs: 1000 * timeLimitSeconds, kinds: ['kill'] }),
    ),
    seed,
    timeLimitSeconds,
    concurrency: 6,
    ratePerSecond: 100,
    hasRaftLogs: false,
  },
  { store: 'store' },
);
console.log(`${results.verdict}: ${results.reasons[0]}`);
console.log(folder.file('report'));
