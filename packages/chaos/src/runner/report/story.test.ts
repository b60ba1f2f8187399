import { expect, it } from 'vitest';

import type { CheckerViolation } from '../checkers/checker.ts';
import type { OperationEvent } from '../history/event.ts';
import type { Results } from '../verdict/results.ts';
import type { FaultWindow, Story } from './data.ts';
import type { PairedHistory, PairedOperation } from './pair.ts';
import { reportData } from './render-report.ts';
import { tellViolation } from './story.ts';
import { synthesize } from './synthetic.test.support.ts';
import { skewedRun } from './transactions.test.support.ts';

const SECOND = 1e9;

/** An operation that is invoked at this second, which is also its index, and ends a second later. */
function operation(
  at: number,
  f: string,
  value: OperationEvent['value'],
  end: Partial<OperationEvent> = {},
): PairedOperation {
  const invoke = { index: at, time: at * SECOND, process: 0, type: 'invoke', f, key: 'k', value } as const;
  return { invoke, completion: { ...invoke, type: 'ok', time: (at + 1) * SECOND, node: 'n1', ...end } };
}

function fault(description: string, from: number, to: number, more: Partial<FaultWindow> = {}): FaultWindow {
  const head = { id: description, kind: 'kill', nodes: [], status: 'installed' } as const;
  return { ...head, description, from: from * SECOND, to: to * SECOND, ...more };
}

interface Run extends Partial<PairedHistory>, Pick<Results, 'crashes'> {
  readonly windows?: readonly FaultWindow[];
}

function tell(
  name: string,
  violation: CheckerViolation,
  { windows = [], crashes = [], ...history }: Run,
): Story | undefined {
  const results = { verdict: 'invalid', crashes, faults: { windows } } as unknown as Results;
  const checks = [{ name, verdict: 'invalid', violations: [violation] }] as const;
  return tellViolation(checks, results, {
    operations: [],
    notes: [],
    unplaced: 0,
    ...history,
  });
}

/** Summarizes each event in one line. Events that are evidence end in an exclamation mark. */
function outline(story: Story | undefined): string[] | undefined {
  return story?.events.map(
    ({ time, kind, index, text, isEvidence }) =>
      `${time / SECOND} ${kind} ${index ?? text}${isEvidence ? '!' : ''}`,
  );
}

it('the story of a lost write shows the events from the write to the read that lacks it', () => {
  const leader = (description: string, at: number) =>
    ({ kind: 'leader', description, time: at * SECOND }) as const;
  const story = tell(
    'set',
    { sentence: 'add of 7 to k is lost.', key: 'k', operations: [10, 30] },
    {
      operations: [
        operation(10, 'add', 7),
        operation(20, 'add', 8),
        operation(30, 'read', null, { value: [8] }),
      ],
      windows: [
        fault('before', 2, 3),
        fault('skipped', 12, 12, { status: 'skipped' }),
        fault('sequence', 13, 19, { steps: [{ time: 14 * SECOND, description: 'n1 cut off' }] }),
        fault('after', 40, 41),
      ],
      notes: [leader('n3', 1), leader('n1', 4), leader('n2', 15), leader('n3', 42)],
    },
  );
  expect(outline(story)).toEqual([
    '4 leader n1',
    '11 operation 10!',
    '13 fault sequence',
    '14 step n1 cut off',
    '15 leader n2',
    '19 heal no longer in force: sequence',
    '31 operation 30!',
  ]);
  expect(story?.words).toEqual(['k', '7']);
});

it('a story includes the write of a value on which two reads disagree', () => {
  const operations = [
    operation(1, 'add', 7),
    operation(5, 'read', null, { value: [7] }),
    operation(7, 'read', null, { value: [] }),
  ];
  const story = tell(
    'convergence',
    { sentence: 'n2 lacks 7.', key: 'k', operations: [5, 7] },
    { operations },
  );
  expect(outline(story)).toEqual(['2 operation 1', '6 operation 5!', '8 operation 7!']);
});

it("a story includes a failed write that only the violation's sentence mentions", () => {
  const operations = [operation(1, 'write', 0, { type: 'fail' }), operation(5, 'read', null, { value: 0 })];
  const sentence = "only process 0's write of 0 (index 1–2) wrote that.";
  expect(outline(tell('linearizable', { sentence, operations: [5] }, { operations }))).toEqual([
    '2 operation 1!',
    '6 operation 5!',
  ]);
});

it('the story of a crash includes the preceding faults and their steps', () => {
  const steps = [
    { time: 3.5 * SECOND, description: 'n1 paused' },
    { time: 65 * SECOND, description: 'n1 resumed' },
  ];
  const story = tell(
    'crashes',
    { sentence: '' },
    {
      windows: [
        fault('a', 1, 2),
        fault('b', 3, 70, { steps }),
        fault('c', 81, 90, { measured: { injectMs: 2000 } }),
      ],
      crashes: [{ node: 'n1', description: 'n1 exited', time: 80 * SECOND, isAtStart: false, log: [] }],
    },
  );
  expect(outline(story)).toEqual([
    '3 fault b',
    '3.5 step n1 paused',
    '65 step n1 resumed',
    '70 heal no longer in force: b',
    '79 fault c',
    '80 crash n1 exited!',
  ]);
});

it('the story of a loss of service begins with the last successful operation', () => {
  const operations = [
    operation(1, 'write', 1),
    operation(3, 'write', 1, { node: 'n2' }),
    operation(5, 'write', 1, { type: 'info' }),
    operation(50, 'write', 1, { type: 'fail' }),
  ];
  expect(outline(tell('liveness', { sentence: '', operations: [5, 50] }, { operations }))).toEqual([
    '2 operation 1',
    '5 operation 5!',
    '51 operation 50!',
  ]);
  const period = { from: 4 * SECOND, to: 60 * SECOND };
  expect(outline(tell('availability', { sentence: 'outage', period }, { operations }))).toEqual([
    '2 operation 1',
    '5 operation 5',
    '60 finding outage!',
  ]);
});

it('the story of a stall includes the job that the violation names', () => {
  const story = tell(
    'liveness',
    { sentence: '2 jobs were not done (order 3 was not shipped).' },
    {
      operations: [operation(3, 'order', 3), operation(8, 'order', 2)],
      windows: [fault('restart', 2, 5)],
      notes: [{ kind: 'stall', description: 'stalled', at: 5 * SECOND, time: 65 * SECOND }],
    },
  );
  expect(outline(story)).toEqual([
    '2 fault restart',
    '4 operation 3!',
    '5 heal no longer in force: restart',
    '65 finding stalled!',
  ]);
  expect(story?.words).toEqual(['3']);
});

it('a story shows the transactions of a cycle, and an allowed anomaly gets no story', async () => {
  const { story } = reportData(await skewedRun('serializable'));
  expect(story?.events.map(({ index }) => index)).toEqual([2, 3]);
  expect(story?.words).toEqual(['1', 'y']);
  expect(reportData(await skewedRun('snapshot-isolation')).story).toBeUndefined();
});

const LOST = { sentence: 'add of 7 to k is lost.', key: 'k', operations: [10, 30] };
const ADD = operation(10, 'add', 7);
const FINAL_READ = operation(30, 'read', null, { value: [] });

it("a fault is dated from the start of its injection, both in the story and in the page's data", () => {
  const windows = [fault('slow', 15, 40, { measured: { injectMs: 3000 } })];
  expect(tell('set', LOST, { operations: [ADD, FINAL_READ], windows })?.events[1]).toMatchObject({
    time: 12 * SECOND,
    inForceFrom: 15 * SECOND,
  });
  const input = synthesize({ seconds: 1, operations: 10, processes: 1, faults: false });
  const { results } = reportData({
    ...input,
    results: { ...input.results, faults: { ...input.results.faults, windows } },
  });
  expect(results.faults.windows).toMatchObject([{ from: 12 * SECOND, inForceFrom: 15 * SECOND }]);
});

it.each([
  [['stops'], 'n1 restarted'],
  [['pauses'], 'n1 resumed'],
  [['cuts-links', 'isolates'], 'n1 reconnected'],
  [['cuts-links'], 'the cut links are restored'],
  [['pauses', 'interrupts-recovery'], 'no longer in force: it'],
] as const)('a story describes the end of a fault according to its effects: %j', (effects, text) => {
  const windows = [fault('it', 15, 20, { effects, nodes: ['n1'] })];
  expect(outline(tell('set', LOST, { operations: [ADD, FINAL_READ], windows }))).toContain(`20 heal ${text}`);
});

it('a story shows the last read that contains a lost element and the first read that lacks it', () => {
  const read = (at: number, value: number[], node = 'n1') => operation(at, 'read', null, { value, node });
  const reads = [read(12, []), read(14, [7]), read(16, [7], 'n2'), read(18, []), read(20, [])];
  const operations = [read(1, []), ADD, ...reads, FINAL_READ];
  const remarks = (name: string) =>
    tell(name, LOST, { operations })?.events.flatMap(({ index, text }) => (text ? `${index} ${text}` : []));
  expect(remarks('set')).toEqual(['16 the last read that has 7', '18 the first later read that lacks 7']);
  expect(remarks('broadcast')).toEqual([
    '14 the last read on n1 that has 7',
    '18 the first later read on n1 that lacks 7',
  ]);
});

it('a story points out when no fault was active during the write', () => {
  const remark = (window: FaultWindow) =>
    tell('set', LOST, { operations: [ADD, FINAL_READ], windows: [window] })?.remark;
  expect(remark(fault('later', 15, 20))).toMatch(
    /^No fault was active during the write.*came between.*shrink/,
  );
  expect(remark(fault('earlier', 1, 2))).toMatch(/had ended before/);
  expect(remark(fault('slow', 15, 20, { measured: { injectMs: 4500 } }))).toBeUndefined();
});
