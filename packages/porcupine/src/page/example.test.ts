import { expect, it } from 'vitest';
import { makeExample } from './example.ts';
import type { ExampleSource } from './example.ts';
import { describeStep } from './steps.ts';
import type { TransactionStep } from './steps.ts';

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);

function source(steps: readonly (readonly TransactionStep[])[], rest: Partial<ExampleSource>): ExampleSource {
  const transactions = steps.map((own, id) => ({
    id,
    process: id,
    outcome: 'ok' as const,
    steps: own,
    place: '',
  }));
  return { type: 'G2-item', name: 'write skew', sentence: '', violates: [], transactions, ...rest };
}

it('describeStep makes different keys and values look different', () => {
  const steps: TransactionStep[] = [
    ['r', 1, null],
    ['r', '1', []],
    ['w', 'a b', '1'],
    ['append', 'x\n', 1],
    ['r', 'x', upTo(100)],
  ];
  expect(steps.map((step) => describeStep(step, { isOk: true }))).toEqual([
    'read 1 → nothing',
    'read "1" → []',
    'write "a b" = "1"',
    'append "x\\n" + 1',
    'read x → [1, …95 more…, 97, 98, 99, 100]',
  ]);
  expect(describeStep(['r', 'x', null], { isOk: false })).toBe('read x → ?');
  expect(describeStep(['r', 'x', upTo(100)], { isOk: true, length: 2 })).toBe('read x → [1, 2]');
});

it('an example shows only those steps of a long transaction that are involved in the cycle', () => {
  const noise = upTo(200).map((i): TransactionStep => ['w', i, 0]);
  const cycle = [
    { from: 0, to: 1, type: 'rw', key: 'x', sentence: '' },
    { from: 1, to: 0, type: 'wr', key: 'y', sentence: '' },
  ] as const;
  const steps: TransactionStep[][] = [
    [...noise, ['r', 'x', null], ...noise, ['r', 'y', 1], ['w', 'y', 2]],
    [
      ['w', 'x', 1],
      ['w', 'y', 1],
      ['w', 'z', 1],
    ],
  ];
  const [long, short] = makeExample(source(steps, { cycle })).transactions;
  expect(long?.steps).toEqual([
    { text: '… 200 steps', kind: 'omitted', edges: [] },
    { text: 'read x → nothing', kind: 'key', edges: [0] },
    { text: '… 200 steps', kind: 'omitted', edges: [] },
    { text: 'read y → 1', kind: 'key', edges: [1] },
    { text: 'write y = 2', kind: 'key', edges: [] },
  ]);
  expect(short?.steps.map(({ kind }) => kind)).toEqual(['key', 'key', 'other']);
});

it('an example keeps the relevant elements when it shortens long lists', () => {
  const steps: TransactionStep[][] = [
    [['r', 'x', upTo(100)]],
    [['r', 'x', upTo(100).with(49, 0)]],
    [['append', 'x', 20]],
  ];
  const { transactions } = makeExample(source(steps, { key: 'x' }));
  expect(transactions[1]?.steps[0]?.text).toBe(
    'read x → [1, …18 more…, 20, …29 more…, 0, …46 more…, 97, 98, 99, 100]',
  );
});

it('an example truncates a long cycle, and marks the transactions that are missing from the history', () => {
  const cycle = upTo(150).map((i) => ({ from: i - 1, to: i % 150, type: 'process' as const, sentence: '' }));
  const { edges, transactions, omitted } = makeExample(source([[]], { cycle }));
  expect([edges.length, transactions.length, omitted]).toEqual([100, 100, 50]);
  expect(transactions[1]).toMatchObject({ id: 1, outcome: null, details: 'not in this report' });
});
