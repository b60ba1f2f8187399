import { expect, it } from 'vitest';

import type { CheckerViolation } from '../checkers/checker.ts';
import type { OperationEvent } from '../history/event.ts';
import type { Results } from '../verdict/results.ts';
import type { FaultWindow, Story } from './data.ts';
import type { PairedHistory, PairedOperation } from './pair.ts';
import { reportData } from './render-report.ts';
import { tellViolation } from './story.ts';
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
  return tellViolation(checks, results, { operations: [], notes: [], unplaced: 0, ...history });
}

/** Evidence has an exclamation mark. */
function outline(story: Story | undefined): string[] | undefined {
  return story?.events.map(
    ({ time, kind, index, text, isEvidence }) =>
      `${time / SECOND} ${kind} ${index ?? text}${isEvidence ? '!' : ''}`,
  );
}

it('tells the write, the faults, steps and leaders since, and the read that lacks it', () => {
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
    '19 heal sequence',
    '31 operation 30!',
  ]);
  expect(story?.words).toEqual(['k', '7']);
});

it('adds the write of a value on which two reads disagree', () => {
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

it('adds a failed write to which only the sentence refers', () => {
  const operations = [operation(1, 'write', 0, { type: 'fail' }), operation(5, 'read', null, { value: 0 })];
  const sentence = "only process 0's write of 0 (index 1–2) wrote that.";
  expect(outline(tell('linearizable', { sentence, operations: [5] }, { operations }))).toEqual([
    '2 operation 1!',
    '6 operation 5!',
  ]);
});

it('tells a crash after the last faults, with the steps that an older release listed as text', () => {
  const evidence = 'at 500 ms n1 paused; at 1 min 2 s n1 resumed';
  const story = tell(
    'crashes',
    { sentence: '' },
    {
      windows: [
        fault('a', 1, 2),
        fault('b', 3, 70, { evidence, measured: { steps: 2 } }),
        fault('c', 81, 90, { measured: { injectMs: 2000 } }),
      ],
      crashes: [{ node: 'n1', description: 'n1 exited', time: 80 * SECOND, isAtStart: false, log: [] }],
    },
  );
  expect(outline(story)).toEqual([
    '3 fault b',
    '3.5 step n1 paused',
    '65 step n1 resumed',
    '70 heal b',
    '79 fault c (the injection begins)',
    '80 crash n1 exited!',
  ]);
});

it('tells a loss of service from the success before it', () => {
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

it('tells a stall with the job that it names', () => {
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
    '5 heal restart',
    '65 finding stalled!',
  ]);
  expect(story?.words).toEqual(['3']);
});

it('tells the transactions of a cycle, but none of an anomaly that is allowed', async () => {
  const { story } = reportData(await skewedRun('serializable'));
  expect(story?.events.map(({ index }) => index)).toEqual([2, 3]);
  expect(story?.words).toEqual(['1', 'y']);
  expect(reportData(await skewedRun('snapshot-isolation')).story).toBeUndefined();
});
