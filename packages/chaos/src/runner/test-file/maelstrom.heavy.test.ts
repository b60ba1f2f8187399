import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, describe, expect, it } from 'vitest';

import { gen } from '../generators/gen.ts';
import type { Json } from '../history/operation.ts';
import type { FaultPlan } from '../nemesis/interface/fault-plan.ts';
import { nemesis } from '../nemesis/make-nemesis.ts';
import type { RunOutcome } from '../run/run-experiment.ts';
import { judgeHistory } from '../run/storing/judge-history.ts';
import { describeFigures } from '../verdict/figures.ts';
import { builtInWorkload } from '../workloads/resolve-workload.ts';
import type { Workload } from '../workloads/workload.ts';
import { defineTest } from './define-test.ts';
import { maelstromNodes } from './maelstrom.ts';
import type { TestDefinition } from './test-definition.ts';

const NODE = fileURLToPath(new URL('maelstrom-node.test.support.mjs', import.meta.url));
const store = await mkdtemp(join(tmpdir(), 'seaworthy-maelstrom-'));
afterAll(() => rm(store, { recursive: true, force: true }));

function workloadOf(name: string, options: Record<string, Json> = {}): Workload {
  const waits = !['echo', 'unique-ids', 'lin-kv'].includes(name);
  return builtInWorkload(name, { ...(waits && { convergenceMs: 1 }), ...options }) as Workload;
}

/** The run lasts until `count` operations are done, however busy the machine is. */
function untilOperations(count: number): NonNullable<TestDefinition['nemesis']> {
  return {
    names: [],
    overtimeMs: 50_000,
    run: ({ recorder, signal }) =>
      new Promise((resolve) => {
        let done = 0;
        signal.addEventListener('abort', () => resolve());
        recorder.subscribe(({ type }) => void (type === 'ok' && ++done === count && resolve()));
      }),
  };
}

function run(name: string, bug = '', more: Partial<TestDefinition> = {}): Promise<RunOutcome> {
  const workload = workloadOf(name);
  return defineTest({
    maelstrom: { bin: [NODE, name, bug] },
    workload: { ...workload, generator: gen.limit(150, workload.generator) },
    nemesis: untilOperations(140),
    nodes: 2,
    concurrency: 4,
    rate: 400,
    timeLimit: 1,
    operationTimeoutMs: 20_000,
    seed: 1,
    ...more,
  }).run({ store });
}

function withFault(name: string, action: object, count = 2): Partial<TestDefinition> {
  const faults = [{ id: 'f1', startMs: 1000, stopMs: 1500, action }];
  const plan = {
    seed: 1,
    nodes: maelstromNodes(count),
    timeLimitSeconds: 3,
    faults,
    leftOut: [],
  } as FaultPlan;
  return {
    workload: workloadOf(name),
    nemesis: nemesis({ plan }),
    timeLimit: 3,
    rate: 50,
    operationTimeoutMs: 2000,
  };
}

describe.concurrent('a program for Maelstrom', { timeout: 90_000 }, () => {
  it('gets a hint if it never flushes its output', async () => {
    await expect(run('echo', 'never-flushes', { nodes: 1 })).rejects.toThrow(
      /n0 did not answer init .* flush the output/,
    );
  });

  it.each([
    ['echo', 'shouts', /the echo of .* on n\d returned/],
    ['unique-ids', 'local', /the id "922337203685477\d{4}" was generated twice/],
    ['broadcast', 'local', /broadcast of \d+ on n\d was acknowledged, but the final read on n\d lacks it/],
    ['g-set', 'local', /add of \d+ on n\d was acknowledged/],
    ['g-counter', 'local', /the acknowledged adds total/],
    ['pn-counter', 'unsigned', /the acknowledged adds total/],
    ['lin-kv', 'garbles', /^not linearizable/],
    ['txn-list-append', 'local', /^list-append at strict-serializable/],
    ['txn-rw-register', 'local', /^rw-register at strict-serializable/],
    ['kafka', 'local', /both have the offset/],
  ])('passes the workload %s, but fails once it has the bug "%s"', async (name, bug, sentence) => {
    expect((await run(name)).results).toMatchObject({ verdict: 'valid', reasons: [] });
    const { results, history, folder } = await run(name, bug);
    expect(results.verdict).toBe('invalid');
    expect(results.reasons[0]).toMatch(sentence);
    expect(results.remarks?.join()).not.toContain('add --waive');
    expect((await judgeHistory(history)).reasons).toEqual(results.reasons);
    expect(await readFile(folder.file('report'), 'utf8')).toContain('"messages":[{"node":"n');
  });

  it.each([
    ['broadcast', 'repeats', {}, 'integrity'],
    ['txn-rw-register', 'local', { isolation: 'read-committed' }, 'durability,convergence'],
    ['txn-rw-register', 'zero', {}, 'integrity'],
  ] as const)(
    'is told which rule to waive if only the runner objects (workload %s, bug "%s")',
    async (name, bug, more, rules) => {
      const { results } = await run(name, bug, more);
      expect(results.verdict).toBe('invalid');
      expect(results.remarks?.[0]).toMatch(
        new RegExp(`stricter than Maelstrom.* --waive (${rules}|convergence)\\.$`),
      );
      const waive = rules.split(',') as NonNullable<TestDefinition['waive']>;
      expect((await run(name, bug, { ...more, waive })).results.reasons).toEqual([]);
    },
  );

  it('is not linearizable if it reports a written key as missing', async () => {
    const { results } = await run('lin-kv', 'refuses');
    expect(results.checks.find(({ model }) => model !== undefined)?.verdict).toBe('invalid');
    expect(results.remarks?.join()).not.toContain('waive');
    expect((await run('lin-kv', 'refuses', { waive: ['integrity'] })).results.reasons).toEqual([]);
  });

  it('is told which rule to waive for a malformed reply that Maelstrom accepts', async () => {
    const { results } = await run('unique-ids', 'null-id', { nodes: 1 });
    expect(results.remarks?.[0]).toMatch(/stricter than Maelstrom.* add --waive protocol\.$/);
  });

  it.each([
    ['lin-kv', ['n1'], 'n1 (the guessed leader) separated from all others'],
    ['broadcast', [], 'n2 separated from all others'],
  ])(
    'gets a guessed leader only if its workload can have a leader: %s',
    async (name, leaders, description) => {
      const action = { kind: 'partition-one', target: { prefer: 'leader', draw: 0, node: 'n2' } };
      const { results } = await run(name, 'heartbeats', { ...withFault(name, action, 3), nodes: 3 });
      expect(results.faults.windows).toMatchObject([{ description }]);
      expect(results.reigns).toMatchObject(leaders.map((node) => ({ node, isGuess: true })));
      expect(results, results.reasons.join()).toMatchObject({ verdict: 'valid', elections: 0 });
    },
  );

  it.each([
    ['debugs', 'invalid', /n0 printed `got a request`, but it is not JSON.*standard error/],
    ['no-reply-id', 'invalid', /n0 printed `.*echo_ok.*`, but a reply needs "in_reply_to": 1/],
    ['surplus', 'invalid', /echo_ok must not have the field "extra"/],
    ['exits', 'invalid', /^crashes: n0 exited with code 3/],
    ['floods', 'unknown', /^n0 floods the network: it printed over 16 MiB without a newline/],
  ])('is stopped at the mistake "%s"', async (bug, verdict, sentence) => {
    const { results } = await run('echo', bug, { nodes: 1, concurrency: 1, timeLimit: 600 });
    expect(results).toMatchObject({ verdict, reasons: [expect.stringMatching(sentence)] });
    expect(results.remarks?.join()).not.toContain('stricter');
  });

  it("is measured in messages per operation, counting the runner's own reads as operations", async () => {
    // The node forwards each request to a service, which answers it.
    const { results } = await run('lin-kv');
    expect(describeFigures(results)[0]?.[1]).toMatch(/^2\.00 per operation/);
  });

  it('does not start if it prints text first', async () => {
    await expect(run('echo', 'greets', { nodes: 1 })).rejects.toThrow(
      'n0 printed `starting`, but it is not JSON',
    );
  });

  it('must reach the availability that the test demands', async () => {
    expect((await run('unique-ids', 'busy', { availability: 1 })).results.reasons).toEqual([
      expect.stringMatching(/operations succeeded, but all must.*error 11/),
    ]);
    expect((await run('unique-ids', 'busy', { availability: 0.9 })).results.reasons).toEqual([]);
  });

  it('passes despite a partition of links that it never uses', async () => {
    const action = { kind: 'partition-one', target: { prefer: 'anybody', draw: 0 } };
    const { results } = await run('unique-ids', '', withFault('unique-ids', action));
    expect(results).toMatchObject({ verdict: 'valid', faults: { installed: 1 } });
    expect(results.messages?.servers).toBe(2 * (results.operations.ok + results.operations.info));
  });

  it.each([
    ['', 'valid'],
    ['forgets', 'invalid'],
  ])('keeps its files across a kill (bug: "%s")', async (bug, verdict) => {
    const kill = withFault('broadcast', { kind: 'kill', target: { prefer: 'anybody', draw: 0 } });
    const workload = { ...workloadOf('broadcast'), initial: { f: 'broadcast', value: -1 } };
    const { results } = await run('broadcast', bug, { ...kill, workload });
    expect(results, results.reasons.join()).toMatchObject({ verdict, crashes: [] });
  });
});

it.each([
  [{ maelstrom: { bin: './missing' } }, 'the program ./missing is neither a file'],
  [{ workload: 'bank' }, "expected one of Maelstrom's"],
  [{ nodes: ['c1'] }, 'c1 names a client'],
  [{ nodes: 101 }, 'from 1 to 100'],
  [{ env: 'docker' }, 'cannot be combined with maelstrom'],
] as const)('defineTest refuses a test for Maelstrom with %j', (fields, message) => {
  expect(() => defineTest({ maelstrom: { bin: NODE }, workload: 'echo', ...fields })).toThrow(message);
});
