import type { IsolationLevel } from '@seaworthy/porcupine';
import { describe, expect, it } from 'vitest';

import type { OperationEvent } from '../history/event.ts';
import type { Json } from '../history/operation.ts';
import { Recorder, type Completion } from '../history/recorder.ts';
import { renderJunit } from '../report/junit.ts';
import { renderMarkdown } from '../report/markdown.ts';
import { judge } from '../run/load/run-workload.test.support.ts';
import { summarize } from '../run/output/summary.ts';
import { concludeRun } from '../verdict/conclude-run.ts';
import { HistoryCheck } from '../verdict/history-check.ts';
import type { ExperimentRecord, Results } from '../verdict/results.ts';
import { workloads } from '../workloads/workloads.ts';
import type { Checker } from './checker.ts';
import { isolation } from './isolation.ts';

type Call = Partial<Completion> & {
  readonly process: number;
  readonly value: Json;
  readonly f?: string;
  readonly final?: boolean;
};

/** The calls of one group overlap, and the groups follow one another. */
function history(...groups: readonly (readonly Call[])[]): readonly OperationEvent[] {
  const recorder = new Recorder(null);
  for (const group of groups) {
    for (const { process, value, f = 'txn', final = false } of group)
      recorder.invoke(process, { f, key: '', value, workload: 'test', final });
    for (const call of group) recorder.complete(call.process, { type: 'ok', ...call });
  }
  return recorder.events as readonly OperationEvent[];
}

/** Reads steps such as `r x [1], append y 2`. */
function txn(process: number, text: string, more: Partial<Call> = {}): Call {
  const steps = text.split(', ').map((step) => step.split(' '));
  return {
    process,
    value: steps.map(([f = '', key = '', value = '']) => [f, key, JSON.parse(value) as Json]),
    ...more,
  };
}

async function resultsOf(checker: Checker, events: readonly OperationEvent[]): Promise<Results> {
  const check = new HistoryCheck([checker]);
  for (const event of events) check.observe(event);
  return concludeRun({
    view: check.view,
    checks: await check.finish(),
    history: [],
    runCheckers: [],
    clocks: [],
    runErrors: [],
    requirements: { nemeses: [], minOperations: 0 },
  });
}

const SKEW = [
  [txn(0, 'r x [], append y 1'), txn(1, 'r y [], append x 1')],
  [txn(0, 'r x [1], r y [1]')],
] as const;

describe('isolation', () => {
  it.each([
    ['serializable', 'invalid', /list-append at serializable: write skew \(G2-item\): /],
    ['snapshot-isolation', 'valid', /Allowed: +`?write skew \(G2-item\): /],
  ] as const)('reports a cycle in every output format at the level %s', async (level, verdict, line) => {
    const results = await resultsOf(isolation('list-append', level), history(...SKEW));
    const { violations = [], allowed = [] } = results.checks[0] ?? {};
    const [{ cycle = [], operations = [] } = {}] = [...violations, ...allowed];
    expect([results.verdict, cycle.length, operations.toSorted()]).toEqual([verdict, 2, [0, 1]]);
    const experiment = { name: 'test', system: 'db', seed: 1, hasRaftLogs: false } as ExperimentRecord;
    const run = { folder: { path: 'run' }, experiment, results };
    const junit = renderJunit([run]).replace(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code)));
    expect(summarize(experiment, results, 'index.html')).toMatch(line);
    for (const text of [summarize(experiment, results, 'index.html'), renderMarkdown([run]), junit]) {
      expect(text).toContain('write skew (G2-item)');
      expect(text).toMatch(/Holds: +`?strong-snapshot-isolation \(/);
      expect(text).toMatch(/Violated: +`?repeatable-read/);
      for (const { sentence } of cycle) expect(text).toContain(sentence);
    }
  });

  it('ignores the events of other workloads, but keeps the indexes of the whole history', async () => {
    const others = [{ process: 2, f: 'read', value: 7 }, txn(3, 'w x 1', { f: 'registers' })];
    const events = history(others, ...SKEW, [txn(3, 'r x 1', { f: 'registers' })]);
    const lists = await resultsOf(isolation('list-append'), events);
    expect(lists.checks[0]?.violations[0]?.operations?.toSorted()).toEqual([4, 5]);
    const registers = await resultsOf(isolation('rw-register', 'serializable', { f: 'registers' }), events);
    expect(registers.checks).toMatchObject([{ verdict: 'valid', counts: { transactions: 2 } }]);
  });

  it('is unknown if nothing committed', async () => {
    const { checks } = await resultsOf(
      isolation('list-append'),
      history([txn(0, 'append x 1', { type: 'fail' })]),
    );
    expect(checks).toMatchObject([
      { verdict: 'unknown', isolation: { mistakes: [{ type: 'nothing-committed' }] } },
    ]);
  });

  it.each([
    ['ok', 'invalid'],
    ['info', 'valid'],
  ] as const)(
    'checks a session for a stale read after an operation that ended with %s (%s)',
    async (type, verdict) => {
      const events = history(
        [txn(0, 'append x 1')],
        [txn(0, 'r y []', { type })],
        [txn(0, 'r x []'), txn(1, 'r x [1]')],
      );
      const results = await resultsOf(isolation('list-append', 'strong-session-serializable'), events);
      expect(results.verdict).toBe(verdict);
    },
  );

  it.each([
    ['revision', 'valid'],
    ['commit', 'invalid'],
  ] as const)(
    'decides whether the field %s determines the order of the writes (verdict: %s)',
    async (field, verdict) => {
      const events = history(
        [txn(0, 'w x 1', { [field]: 1 }), txn(1, 'w x 2', { [field]: 2 })],
        [txn(0, 'r x 1')],
      );
      expect((await resultsOf(isolation('rw-register'), events)).verdict).toBe(verdict);
    },
  );

  it('reports a value that was written twice as a mistake in the test', async () => {
    const events = history([txn(0, 'w x 1')], [txn(0, 'w x 1')]);
    await expect(resultsOf(isolation('rw-register'), events)).rejects.toMatchObject({
      code: 'bad_test',
      message: expect.stringMatching(
        /event with index 3: .*a mistake in the test: 1 was written to key "x" before/,
      ) as unknown,
    });
  });

  it('refuses an unknown model or level', () => {
    expect(() => isolation('kv' as never)).toThrow(/expected the model list-append or rw-register/);
    expect(() => isolation('list-append', 'strict' as never)).toThrow(/expected an isolation level/);
  });
});

it.each<[IsolationLevel | undefined, boolean, string, string]>([
  [undefined, false, 'invalid', 'invalid'],
  ['read-committed', true, 'valid', 'valid'],
  ['causal', false, 'valid', 'valid'],
  ['read-atomic', true, 'invalid', 'valid'],
  ['snapshot-isolation', false, 'invalid', 'invalid'],
])(
  'a bank is judged by its isolation level: %s (increments: %s, wrong total: %s, overdraft: %s)',
  async (level, increments, ...verdicts) => {
    const bank = workloads.bank({ accounts: 2, increments, ...(level && { isolation: level }) });
    const reads = [
      { 0: 100, 1: 103 },
      { 0: -1, 1: 201 },
    ];
    for (const [at, value] of reads.entries()) {
      const [result] = await judge(bank, history([{ process: 0, f: 'read', value, final: true }]));
      expect(result?.verdict).toBe(verdicts[at]);
      expect(result?.verdict === 'valid' ? result.allowed : result?.violations).toMatchObject([
        { operations: [0] },
      ]);
    }
  },
);
