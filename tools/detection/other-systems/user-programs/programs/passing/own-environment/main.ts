// A test that implements `Environment`, `SystemUnderTest`, `TestClient` and `Nemesis` itself, with only their
// required members, compiles and finds a correct store valid.
// Slow.
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runExperiment } from '@seaworthy/chaos';
import type {
  Capability,
  ClientContext,
  ClockReading,
  Environment,
  FaultClass,
  FaultRecord,
  Nemesis,
  NodeStatus,
  StoreCompletion,
  StoreOperation,
  SystemUnderTest,
  TestClient,
} from '@seaworthy/chaos';

const listener = createServer().listen(0, '127.0.0.1');
await once(listener, 'listening');
const { port } = listener.address() as AddressInfo;
await once(listener.close(), 'close');
const clientUrl = `http://127.0.0.1:${port}`;
const args = [resolve('store.mjs'), String(port), resolve('writes.jsonl')];

const system: SystemUnderTest = {
  name: 'own-store',
  electionTimeoutMs: 500,
  runtime: 'native',
  command: () => ({ argv: [process.execPath, ...args] }),
  status: async (clientUrl, signal) => (await (await fetch(clientUrl, { signal })).json()) as NodeStatus,
};

class OneProcess implements Environment {
  readonly name = 'local';
  readonly description = 'one child process';
  readonly system = system;
  readonly nodes = [{ id: 'n1', clientUrl }];
  readonly #logs: string;
  #child: ChildProcess | undefined;

  constructor(directory: string) {
    this.#logs = join(directory, 'logs');
  }
  async start() {
    mkdirSync(this.#logs, { recursive: true });
    writeFileSync(this.logFile('n1'), '');
    await this.restart();
  }
  capability(fault: FaultClass): Capability {
    return fault === 'kill' ? { available: true } : { available: false, reason: 'only kills' };
  }
  async kill() {
    const child = this.#child;
    this.#child = undefined;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }
  async restart() {
    this.#child ??= spawn(process.execPath, args, { stdio: 'inherit' });
  }
  async pause() {}
  async resume() {}
  async cut() {}
  async probe() {
    return undefined;
  }
  async setClock() {}
  async resetClock() {}
  async readClock(): Promise<ClockReading> {
    return { wallOffsetMs: 0, monotonicOffsetMs: 0, uncertaintyMs: 0 };
  }
  logFile(node: string) {
    return join(this.#logs, `${node}.log`);
  }
  async stop() {
    await this.kill();
  }
}

class Client implements TestClient {
  #url = '';

  async open({ nodes }: ClientContext) {
    this.#url = nodes[0].clientUrl;
  }
  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    const response = await fetch(this.#url, { method: 'POST', body: JSON.stringify(operation), signal });
    return { type: 'ok', value: (await response.json()) as string | boolean | null };
  }
  async setup() {}
  async teardown() {}
  async close() {}
}

const nemesis: Nemesis = {
  names: ['crash'],
  async run({ environment, recorder }) {
    await sleep(2000);
    const fault: FaultRecord = {
      id: 'crash-1',
      kind: 'crash',
      nodes: ['n1'],
      description: 'n1 killed',
      status: 'installed',
    };
    await environment.kill('n1');
    recorder.startFault(fault);
    await sleep(500);
    await environment.restart('n1');
    recorder.stopFault(fault);
  },
};

const { results } = await runExperiment(
  {
    name: 'own-environment',
    nodes: ['n1'],
    makeEnvironment: async ({ directory }) => new OneProcess(directory),
    makeClient: () => new Client(),
    workload: 'register',
    nemesis,
    seed: 1,
    timeLimitSeconds: 10,
    concurrency: 4,
    ratePerSecond: 50,
    hasRaftLogs: false,
  },
  { store: 'store' },
);
assert.equal(results.verdict, 'valid', results.reasons.join('\n'));
