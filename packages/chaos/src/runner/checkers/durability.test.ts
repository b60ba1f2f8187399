import { describe, expect, it } from 'vitest';

import type { Json } from '../history/operation.ts';
import { Recorder, type Completion } from '../history/recorder.ts';
import { BankDurabilityCheck } from '../workloads/bank/bank-durability.ts';
import type { Check, CheckerResult } from './checker.ts';
import { CounterCheck } from '../workloads/counter/counter-check.ts';
import { QueueCheck } from '../workloads/queue/queue-check.ts';
import { SetCheck } from '../workloads/set/set-check.ts';
import { TransactionDurabilityCheck } from '../workloads/transactions/transaction-durability.ts';

type Line = readonly [f: string, key: string, value: Json, completion?: Partial<Completion>, final?: 'final'];

const UNKNOWN = { type: 'info', error: 'timeout' } as const;
const REFUSED = { type: 'info', error: 'fetch failed (ECONNREFUSED)' } as const;

/** Judges operations that one process performs one after another, a millisecond each. */
function judge(check: Check, lines: readonly (Line | 'kill')[]): CheckerResult {
  let time = 0n;
  const recorder = new Recorder(null, () => (time += 1_000_000n));
  recorder.subscribe((event) => check.observe(event));
  for (const line of lines) {
    if (line === 'kill') {
      recorder.startFault({
        id: 'f1',
        kind: 'kill',
        nodes: ['n1'],
        description: 'killed',
        status: 'installed',
      });
      continue;
    }
    const [f, key, value, completion, final] = line;
    recorder.invoke(0, { f, key, value, workload: 'test', ...(final && { final: true }) }, 'n1');
    recorder.complete(0, { type: 'ok', ...completion });
  }
  return check.finish() as CheckerResult;
}

describe('a value that a read has seen', () => {
  it('must stay in a set, even if adding it was never acknowledged', () => {
    const read = (value: Json, final?: 'final'): Line => [
      'read',
      's',
      null,
      { value },
      ...([final] as ['final']),
    ];
    const { violations } = judge(new SetCheck(0), [
      ['add', 's', 1],
      ['add', 's', 2, UNKNOWN],
      read([1, 2]),
      read([1], 'final'),
    ]);
    expect(violations).toMatchObject([
      { sentence: 'add of 2 to s was seen by a read, but the final read lacks it.', at: 2 },
    ]);
  });

  it('must stay in a counter', () => {
    const result = judge(new CounterCheck(0), [
      ['add', 'c', 1],
      ['add', 'c', 1, UNKNOWN],
      ['read', 'c', null, { value: 2 }],
      ['read', 'c', null, { value: 1 }, 'final'],
    ]);
    expect(result).toMatchObject({ verdict: 'invalid', counts: { lost: 1 } });
  });
});

describe('a queue', () => {
  const dequeue = (key: string, value: Json): Line => ['dequeue', key, null, { value }, 'final'];
  const missing = (...dequeues: (Line | 'kill')[]): (Line | 'kill')[] => [
    ['enqueue', 'q', 1],
    ...dequeues,
    dequeue('q', null),
  ];
  const backlog: Line[] = [['enqueue', 'b', 2], dequeue('b', 2), dequeue('b', null)];

  it('excuses a missing element that a dequeue of unknown outcome may have taken', () => {
    const result = judge(new QueueCheck(0), [...missing(['dequeue', 'q', null, UNKNOWN]), ...backlog]);
    expect(result).toMatchObject({ verdict: 'valid', counts: { lost: 0, excused: 1 } });
  });

  it('is inconclusive if dequeues of unknown outcome could explain any loss', () => {
    const result = judge(new QueueCheck(0), missing(['dequeue', 'q', null, UNKNOWN]));
    expect(result.verdict).toBe('unknown');
    expect(result.reason).toContain('answer fail for a dequeue');
  });

  it.each<[string, (Line | 'kill')[], string]>([
    ['by a node that was dead', ['kill', ['dequeue', 'q', null, REFUSED]], 'invalid'],
    [
      'as was the operation before it',
      [
        ['enqueue', 'q', 9, REFUSED],
        ['dequeue', 'q', null, REFUSED],
      ],
      'invalid',
    ],
    ['perhaps only at its second request', [['dequeue', 'q', null, REFUSED]], 'valid'],
  ])('judges a missing element by how a dequeue was refused: %s', (_, dequeues, verdict) => {
    expect(judge(new QueueCheck(0), [...missing(...dequeues), ...backlog]).verdict).toBe(verdict);
  });

  it('may deliver an element again only under at-least-once delivery, and only a limited number of times', () => {
    const repeating = (count: number): Line[] => [
      ['enqueue', 'q', 1],
      ...Array<Line>(count).fill(dequeue('q', 1)),
      dequeue('q', null),
    ];
    expect(judge(new QueueCheck(0), repeating(2)).verdict).toBe('invalid');
    expect(judge(new QueueCheck(0, 'at-least-once'), repeating(2))).toMatchObject({
      verdict: 'valid',
      counts: { redelivered: 1 },
    });
    expect(judge(new QueueCheck(0, 'at-least-once'), repeating(20)).verdict).toBe('invalid');
    expect(judge(new QueueCheck(0, 'at-least-once'), missing()).verdict).toBe('invalid');
  });
});

describe('a register that transactions write', () => {
  const write = (value: number, completion = {}): Line => ['txn', '', [['w', 0, value]], completion];
  const read = (value: Json, final?: 'final'): Line => [
    'txn',
    '',
    [['r', 0, null]],
    { value: [['r', 0, value]] },
    ...([final] as ['final']),
  ];

  it.each<[string, Line[], string]>([
    ['the last write', [write(1), write(2), read(2, 'final')], 'valid'],
    ['a write that a later one replaced', [write(1), write(2), read(1, 'final')], 'invalid'],
    ['no value', [write(1), read(null, 'final')], 'invalid'],
    [
      'a write of unknown outcome, which may have come late',
      [write(1, UNKNOWN), write(2), read(1, 'final')],
      'valid',
    ],
    [
      'such a write that was read before the next',
      [write(1, UNKNOWN), read(1), write(2), read(1, 'final')],
      'invalid',
    ],
    [
      'the value before one that was read',
      [write(1), write(2, UNKNOWN), read(2), read(1, 'final')],
      'invalid',
    ],
    ['the value before one that nobody read', [write(1), write(2, UNKNOWN), read(1, 'final')], 'valid'],
  ])('gets the expected verdict if its final read returns %s', (_, lines, verdict) => {
    expect(judge(new TransactionDurabilityCheck('rw-register', true, 0), lines).verdict).toBe(verdict);
  });

  it('is not judged by a final read that may still be stale', () => {
    const check = (): Check => new TransactionDurabilityCheck('rw-register', true, 1000);
    expect(judge(check(), [write(1), read(null, 'final')]).verdict).toBe('unknown');
    expect(judge(check(), [write(1), read(null, 'final'), read(1, 'final')]).verdict).toBe('valid');
  });
});

describe('a bank', () => {
  const transfer = (from: number, to: number, amount: number, completion = {}): Line => [
    'transfer',
    '',
    { from, to, amount },
    completion,
  ];

  it.each([
    [[7, 13, 10], 'valid'],
    [[7, 9, 14], 'valid'],
    [[9, 9, 12], 'valid'],
    [[10, 10, 10], 'invalid'],
    [[8, 11, 11], 'invalid'],
  ])('that ends with the balances %j is %s', (balances, verdict) => {
    const result = judge(new BankDurabilityCheck({ 0: 10, 1: 10, 2: 10 }, 0), [
      ['init', '', { 0: 10, 1: 10, 2: 10 }],
      transfer(0, 1, 3),
      transfer(1, 2, 4, UNKNOWN),
      transfer(2, 0, 2, UNKNOWN),
      transfer(2, 0, 5, { type: 'fail' }),
      ['read', '', null, { value: { ...balances } as unknown as Json }, 'final'],
    ]);
    expect(result.verdict).toBe(verdict);
  });

  it.each([
    [5, 12, 'valid'],
    [5, 13, 'unknown'],
    [6, 13, 'valid'],
  ])('with %i accounts and %i transfers of unknown outcome is %s', (accounts, unknown, verdict) => {
    const initial = { ...Array.from({ length: accounts }, () => 10) } as unknown as Record<string, number>;
    const result = judge(new BankDurabilityCheck(initial, 0), [
      ['init', '', initial],
      transfer(0, 1, 3),
      ...Array.from({ length: unknown }, () => transfer(2, 3, 1, UNKNOWN)),
      ['read', '', null, { value: { ...initial, 0: 7, 1: 13 } }, 'final'],
    ]);
    expect(result.verdict).toBe(verdict);
    if (verdict === 'unknown') expect(JSON.stringify(result)).toContain('at least 6 accounts');
  });
});
