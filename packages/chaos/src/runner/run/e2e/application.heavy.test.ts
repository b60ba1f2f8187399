import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import { analyzeRun } from '../../../index.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { LinkRules } from '../../environment/controls/network/link-rules.ts';
import type {
  AddressChange,
  Link,
  NodeAddress,
  ProcessCount,
  Shutdown,
} from '../../environment/environment.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation, Outcome } from '../../history/operation.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import type { TestDefinition } from '../../test-file/test-definition.ts';
import { toExperiment } from '../../test-file/to-experiment.ts';
import type { Done, Workload } from '../../workloads/workload.ts';
import { summarize } from '../output/summary.ts';
import { executeExperiment } from '../run-experiment.ts';

useVirtualTime();

interface Flaws {
  /** The service that stops working after the queue has been down or has moved. Only a restart repairs it. */
  readonly stuck?: readonly [
    'api' | 'worker',
    'after an outage' | 'after an outage without jobs' | 'after a move',
  ];
  /**
   * How long a job waits for its retry after its worker or the queue was killed. With `held`, it waits until the worker
   * is restarted.
   */
  readonly retryMs?: number | 'held';
  /** How long the worker takes to resume after such a failure of the queue. */
  readonly resumes?: readonly [after: 'vanishing' | 'a minute', ms: number];
  readonly jobsPerSecond?: number;
  /** The orders up to this number take `momentMs` to be charged. Default: all orders. */
  readonly slowUpTo?: number;
  /** Default 300. */
  readonly momentMs?: number;
  /** Set if a read returns the sum of the orders. */
  readonly sums?: boolean;
}

/** An API puts orders into a queue, and a worker charges them. Only the API declares its dependencies. */
class Shop extends ScriptedEnvironment {
  override nodes: readonly NodeAddress[] = [
    { ...addressOf('api'), role: 'api', ports: { http: 80 }, dependsOn: ['queue'] },
    { ...addressOf('worker'), role: 'worker', ports: {}, hasClients: false },
    { ...addressOf('queue'), role: 'queue', ports: { redis: 6379 }, hasClients: false },
  ];
  readonly #flaws: Flaws;
  /** When each order can be charged. */
  readonly #waiting = new Map<number, number>();
  readonly #keys = new Map<number, string>();
  readonly #charged: number[] = [];
  readonly #amounts: number[] = [];
  readonly #stuck = new Set<string>();
  #workedAt = 0;
  #killedAt = 0;
  #resumesAt = 0;

  readonly linkRules: LinkRules = {
    unsupported: async (action) => (action === 'abandon' ? undefined : 'not here'),
    add: async () => undefined,
    count: async () => 1,
    remove: async () => this.#resumeAfter('vanishing'),
  };

  constructor(flaws: Flaws) {
    super();
    this.#flaws = flaws;
    this.system = { ...this.system, hasStatus: false, leadership: 'none' };
    this.sends = ({ from, to }: Link) => [from, to].includes('queue');
    this.unavailable.add('clock-wall');
  }

  answer({ f, key = '', value }: Operation): Outcome {
    this.#work();
    if (!this.#works('api')) return { type: 'fail', error: 'no connection' };
    const { momentMs = 300, sums = false } = this.#flaws;
    if (f !== 'order' && f !== 'add') {
      const ids = this.#charged.filter((id) => this.#keys.get(id) === key);
      return { type: 'ok', value: sums ? ids.reduce((sum, id) => sum + (this.#amounts[id] ?? 0), 0) : ids };
    }
    const id = sums ? this.#amounts.push(Number(value)) - 1 : Number(value);
    this.#keys.set(id, key);
    this.#waiting.set(id, performance.now() + (id <= (this.#flaws.slowUpTo ?? Infinity) ? momentMs : 0));
    return { type: 'ok' };
  }

  listens = async (node: string): Promise<boolean> => !this.down.has(node);

  async processes(node: string): Promise<ProcessCount> {
    const count = Number(!this.down.has(node));
    return this.paused.has(node) ? { running: 0, stopped: count } : { running: count, stopped: 0 };
  }

  override async kill(node: string): Promise<void> {
    const { retryMs = 0, stuck } = this.#flaws;
    this.#work();
    const last = [...this.#waiting.keys()].at(-1);
    if (retryMs === 'held' && node === 'worker')
      for (const id of this.#waiting.keys()) this.#waiting.set(id, 0);
    else if (last !== undefined && node !== 'api')
      this.#waiting.set(last, retryMs === 'held' ? Infinity : performance.now() + retryMs);
    this.#stuck.delete(node);
    this.paused.delete(node);
    this.#killedAt = performance.now();
    await super.kill(node);
    const outages = ['after an outage', ...(last === undefined ? ['after an outage without jobs'] : [])];
    if (node === 'queue' && stuck !== undefined && outages.includes(stuck[1]) && !this.down.has(stuck[0]))
      this.#stuck.add(stuck[0]);
  }

  override async restart(node: string): Promise<void> {
    if (node === 'queue' && performance.now() - this.#killedAt > 60_000) this.#resumeAfter('a minute');
    if (node === 'worker') this.#resumesAt = 0;
    await super.restart(node);
  }

  async shutDown(node: string): Promise<Shutdown> {
    this.#stuck.delete(node);
    await super.kill(node);
    return { wasKilled: false };
  }

  async changeAddress(): Promise<AddressChange> {
    if (this.#flaws.stuck?.[1] === 'after a move') this.#stuck.add(this.#flaws.stuck[0]);
    return { from: '10.0.0.1', to: '10.0.0.2' };
  }

  #resumeAfter(failure: string): void {
    const [after, ms = 0] = this.#flaws.resumes ?? [];
    if (after === failure) this.#resumesAt = performance.now() + ms;
  }

  #works(node: string): boolean {
    if (node === 'worker' && performance.now() < this.#resumesAt) return false;
    const isAway = [node, 'queue'].some((one) => this.down.has(one) || this.paused.has(one));
    return !isAway && !this.#stuck.has(node) && this.links.length === 0;
  }

  #work(): void {
    const [now, jobMs] = [performance.now(), 1000 / (this.#flaws.jobsPerSecond ?? 1000)];
    for (const [id, at] of this.#works('worker') ? this.#waiting : []) {
      if (at > now) continue;
      if (this.#workedAt + jobMs > now) return;
      this.#workedAt += jobMs;
      this.#waiting.delete(id);
      this.#charged.push(id);
    }
    this.#workedAt = now;
  }
}

function uncharged(all: readonly CompletedOperation[]): string[] {
  const charged = new Set(all.find(({ final }) => final)?.result as Json[]);
  return all
    .filter(({ f, type, value }) => f === 'order' && type === 'ok' && !charged.has(value))
    .map(({ value }) => `order ${Number(value)} is not charged.`);
}

const orders: Workload = {
  name: 'orders',
  generator: ({ unique }) => ({ f: 'order', value: unique() }),
  final: { f: 'read' },
  checker: uncharged,
};

/** A workload whose final operation is not known to be a read, so the runner cannot call that operation early. */
const audited: Workload = { ...orders, final: { f: 'audit' }, reads: ['read'], convergenceMs: 1000 };

const done: Done = {
  ask: { f: 'read' },
  when: (charged, { value }) => (charged as Json[]).includes(value),
};

const declared: Workload = { ...orders, done };

async function runShop(flaws: Flaws | Shop, fields: Partial<TestDefinition> = {}) {
  const shop = flaws instanceof Shop ? flaws : new Shop(flaws);
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-application-'));
  onTestFinished(() => rm(store, { recursive: true }));
  const test: TestDefinition = {
    compose: 'compose.yml',
    nodes: { api: ['api'], worker: ['worker'], queue: ['queue'] },
    clientRoles: ['api'],
    client: () => ({ invoke: (operation) => shop.answer(operation) }),
    workload: declared,
    rate: 5,
    ...fields,
  };
  const experiment = { ...toExperiment(test, 1), makeEnvironment: async () => shop };
  const outcome = await executeExperiment(experiment, { store });
  return { ...outcome, summary: summarize(outcome.experiment, outcome.results, 'report') };
}

it.each([
  [false, ['rolling-restart'], ['sequence-restarts', 'kill-majority']],
  [true, ['rolling-restart', 'sequence-restarts', 'kill-majority'], []],
])(
  'the faults for replicas depend on whether they talk to each other (%s: includes %j, omits %j)',
  async (hasPeerTraffic, has, lacks) => {
    const shop = new Shop({});
    const nodes = ['api1', 'api2', 'api3'];
    shop.nodes = [...nodes.map((id) => ({ ...addressOf(id), role: 'api' })), ...shop.nodes.slice(-1)];
    const application = {
      services: [
        { name: 'api', nodes, hasClients: true, hasPeerTraffic },
        { name: 'queue', nodes: ['queue'], hasClients: false },
      ],
      dependencies: [{ from: 'api', to: 'queue', isDeclared: true, isSeen: true }],
    };
    const plan = await nemesis().planIn?.(shop, {
      seed: 1,
      timeLimitSeconds: 30,
      isOpenEnded: true,
      application,
    });
    const kinds = plan?.faults.map(({ action }) => action.kind) ?? [];
    expect(kinds.filter((kind) => lacks.includes(kind as never))).toEqual([]);
    expect(kinds).toEqual(expect.arrayContaining(has));
    expect(plan?.faults.map(({ goal }) => goal)).toEqual(
      expect.arrayContaining(['long outage: queue', 'kill: api3', 'long isolation: api2']),
    );
  },
);

it('the summary does not list a pause as untested that was shorter than those of a default run', async () => {
  const { results } = await runShop({}, { nemesis: ['pause'] });
  expect(results.exposure?.notExercised.join()).not.toContain('pause');
});

it('the line of the verdict says how many goals were met within a time limit', async () => {
  const { summary } = await runShop({}, { timeLimit: 30 });
  expect(summary).toMatch(/^VALID: .*; only \d of 1\d goals were met within the time limit\.$/m);
});

describe('the thorough run of an application', () => {
  const fields = { thorough: true, workload: declared, rate: 2 };

  it.each([
    [
      'vanishing',
      /^liveness: worker did not resume after queue vanished without closing .* needs TCP keepalive/,
    ],
    [
      'a minute',
      /^liveness: worker did not resume after queue was restarted: .* a limit on the number of reconnection attempts/,
    ],
  ] as const)(
    'finds a worker that never resumes after an outage of its queue (%s)',
    async (after, reason) => {
      const { results } = await runShop({ resumes: [after, Infinity] }, fields);
      expect(results.reasons[0]).toMatch(reason);
    },
  );

  it.each(['vanishing', 'a minute'] as const)(
    'accepts a worker that resumes two minutes after an outage of its queue (%s)',
    async (after) => {
      const { results } = await runShop({ resumes: [after, 120_000] }, { ...fields, timeLimit: 150 });
      expect(results.reasons).toEqual([]);
    },
  );
});

describe('the default run of an application', () => {
  it('breaks each dependency, and only then restarts the services that need it', async () => {
    const { results, summary } = await runShop({});
    expect(results).toMatchObject({ reasons: [], assumptions: [] });
    expect(results.faults.windows.map(({ description }) => description)).toEqual([
      'queue killed',
      'queue killed',
      'queue separated from all others',
      'queue killed, and started at a new address',
      'queue stopped gracefully',
      'api paused',
      'worker paused',
      'api stopped gracefully',
      'worker stopped gracefully',
      'api killed',
      'worker killed',
      'all services killed at once',
    ]);
    expect(summary).toContain('Services:   api needs queue; worker needs queue (inferred from traffic)');
    expect(summary).not.toMatch(/accepted work|leader|minority|majority|tolerates|nodes/);
  });

  it.each([
    ['`done`', { ...audited, done }],
    ['the workload set', 'set' as const],
  ])('uses %s to find a stuck worker that a later restart would repair', async (_, workload) => {
    const { results, summary } = await runShop({ stuck: ['worker', 'after an outage'] }, { workload });
    expect(results.verdict).toBe('invalid');
    expect(results.reasons[0]).toMatch(
      /^liveness: worker did not resume after queue was restarted: \d+ jobs that were accepted/,
    );
    expect(summary).toContain('Recovery:   after kill: never');
  });

  it.each<[string, Flaws, Partial<TestDefinition>, RegExp]>([
    ['adds to a counter', { sums: true }, { workload: 'counter' }, /^liveness: worker did not resume/],
    ['needs 20 s for a job', { momentMs: 20_000 }, { workload: declared }, /is not charged/],
  ])('finds a stuck worker that %s', async (_, flaws, fields, reason) => {
    const { results } = await runShop({ ...flaws, stuck: ['worker', 'after an outage'] }, fields);
    expect(results.reasons[0]).toMatch(reason);
  });

  it('finds a worker that gets stuck only if its queue fails while it is idle', async () => {
    const { results } = await runShop({ stuck: ['worker', 'after an outage without jobs'] });
    expect(results.reasons[0]).toContain('liveness: worker did not resume after queue was restarted');
  });

  it('finds a stuck worker under a time limit, both during the run and in a later analysis', async () => {
    const { results, folder } = await runShop({ stuck: ['worker', 'after an outage'] }, { timeLimit: 60 });
    expect(results.reasons[0]).toContain('worker did not resume after queue was restarted');
    expect((await analyzeRun(folder, { workload: declared })).results.reasons).toEqual(results.reasons);
  });

  it('names the service whose clients fail, and the fault that preceded the failures', async () => {
    const { results } = await runShop({ stuck: ['api', 'after a move'] });
    expect(results.reasons).toEqual([
      'liveness: api did not resume after queue came back at a new address: the system took no write in 1 min; the last write failed with "no connection".',
    ]);
  });

  it('does not restart a worker that has left an old job unfinished', async () => {
    const { results } = await runShop({ retryMs: 'held' });
    expect(results.verdict).toBe('invalid');
    expect(results.reasons.at(-1)).toMatch(/^the faults ended early, because accepted work was not done/);
  });

  it.each<[string, Flaws]>([
    ['retries a lost job after 80 s', { retryMs: 80_000 }],
    ['is slower than the clients', { jobsPerSecond: 1 }],
    ['needs 45 s for a job', { momentMs: 45_000 }],
  ])('accepts a worker that %s', async (_, flaws) => {
    expect((await runShop(flaws, { workload: declared })).results.reasons).toEqual([]);
  });

  it('accepts a worker that adds to a counter, and retries a lost job late', async () => {
    const { results } = await runShop({ sums: true, retryMs: 40_000 }, { workload: 'counter' });
    expect(results.reasons).toEqual([]);
  });

  it('accepts a stuck worker if the test waives liveness', async () => {
    const { results } = await runShop({ stuck: ['worker', 'after a move'] }, { waive: ['liveness'] });
    expect(results.reasons).toEqual([]);
  });

  it('is inconclusive, and gets no faults, if `done` never reports a finished job', async () => {
    const { results } = await runShop({}, { workload: { ...orders, done: { ...done, when: () => false } } });
    expect([results.verdict, results.faults.windows]).toEqual(['unknown', []]);
    expect(results.reasons[0]).toMatch(
      /^no fault was injected, because even without faults .* correct its `done`/,
    );
  });

  it('is invalid if no job gets done even without faults', async () => {
    expect((await runShop({ momentMs: Infinity })).results.verdict).toBe('invalid');
  });

  it('is valid if the application declares that it has no background work', async () => {
    const { results } = await runShop(
      { momentMs: 0 },
      { strict: true, workload: { ...orders, done: 'acknowledged' } },
    );
    expect(results).toMatchObject({ verdict: 'valid' });
  });

  it.each<[Json | object, string]>([
    [true, 'done: expected { ask, when }'],
    [{ ...done, ask: 'read' }, 'expected an operation'],
    [{ ...done, ask: () => 'read' }, 'ask() must return an operation'],
    [{ ...done, when: async () => false }, 'when() must not be asynchronous'],
  ])('refuses %j as `done`', async (given, message) => {
    await expect(runShop({}, { workload: { ...orders, done: given } as Workload })).rejects.toThrow(message);
  });
});

describe.each<[string, Partial<TestDefinition>]>([
  ['listed', { nemesis: ['kill'], timeLimit: 60 }],
  ['role-by-role', { nemesis: ['kill:queue', 'kill:worker'], timeLimit: 40 }],
  ['time-limited thorough', { thorough: true, timeLimit: 120, rate: 2 }],
])('a %s run of an application', (_, fields) => {
  it('finds a stuck worker', async () => {
    const { results } = await runShop({ stuck: ['worker', 'after an outage'] }, fields);
    expect(results.reasons[0]).toContain('liveness: worker did not resume');
  });

  it('is valid if there is no bug', async () => {
    expect((await runShop({}, fields)).results.reasons).toEqual([]);
  });
});

describe('a system that is not an application, and declares `done`', () => {
  const runAsCluster = (flaws: Flaws, fields: Partial<TestDefinition> = {}) => {
    const shop = new Shop(flaws);
    shop.nodes = shop.nodes.map(({ id }) => addressOf(id));
    return runShop(shop, { nemesis: ['kill'], timeLimit: 60, tolerates: 0, ...fields });
  };

  it('is invalid if its work stops until a later restart', async () => {
    const { results } = await runAsCluster({ stuck: ['worker', 'after an outage'] });
    expect(results.reasons[0]).toMatch(/^liveness: the work did not resume after queue was restarted/);
  });

  it('is valid if its jobs are merely slow', async () => {
    const { results } = await runAsCluster({ momentMs: 12_000 }, { strict: true });
    expect(results).toMatchObject({ reasons: [], faults: { skipped: 0 } });
  });
});
