import { describe, expect, it } from 'vitest';

import { ArgumentError } from '../errors.ts';
import { checkIsolation } from './check-isolation.ts';
import { sequential } from './history.test.support.ts';
import type { IsolationLevel, IsolationLevelName } from './levels.ts';
import { readTransactions } from './read/read-transactions.ts';
import type { AnomalyType, IsolationResult } from './result.ts';
import type { TransactionModel } from './transaction.ts';

type Case = [name: string, type: AnomalyType, weakest: IsolationLevel, ...transactions: string[]];

const SNAPSHOT = 'snapshot-isolation';

const LISTS: Case[] = [
  ['garbage read', 'garbage-read', 'read-uncommitted', 'x+1', 'x:1,2'],
  ['duplicate', 'duplicate-elements', 'read-uncommitted', 'x+1', 'x:1,1'],
  ['own write missed', 'internal', 'read-uncommitted', 'x+1 x:'],
  ['dirty write', 'G0', 'read-uncommitted', 'x+1 y+1', 'x+2 y+2', 'x:1,2 y:2,1'],
  ['dirty write', 'G0', 'read-uncommitted', 'x+1 y+1', 'info x+2', 'x+3 y+3', 'x:1,2,3 y:3,1'],
  ['dirty write', 'G0', 'read-committed', 'x+1 y+1', 'info x+2 y+2', 'x:1,2 y:2,1'],
  ['dirty write', 'G0-process', 'strong-session-read-uncommitted', 'p1 x+1', 'p1 x+2', 'x:2,1'],
  ['dirty write', 'G0-realtime', 'strong-read-uncommitted', 'x+1', 'x+2', 'x:2'],
  ['aborted read', 'G1a', 'read-committed', 'fail x+1', 'x:1'],
  ['dirty update', 'dirty-update', 'read-committed', 'fail x+1', 'x+2', 'x:1,2'],
  ['intermediate read', 'G1b', 'read-committed', 'x+1 x+2', 'x:1'],
  ['incompatible order', 'incompatible-order', 'read-committed', 'x+1', 'x+2', 'x:1', 'x:2'],
  ['appends out of order', 'internal', 'read-committed', 'x+1 x+2', 'x:2'],
  ['future read', 'future-read', 'read-committed', 'x:1 x+1'],
  ['circular information flow', 'G1c', 'read-committed', 'x+1 y:1', 'y+1 x:1'],
  ['circular information flow', 'G1c-realtime', 'strong-read-committed', 'x:1', 'x+1'],
  ['non-repeatable read', 'internal', 'read-atomic', 'x+1', 'x: x:1'],
  ['fractured read', 'G-single-item', 'read-atomic', 'x+1 y+1', 'x:1 y:'],
  ['fractured read', 'G-single-item', 'read-atomic', 'y+1', 'y+2', 'x+1 y+3', 'x:1 y:1', 'y:1,2,3'],
  ['causality violation', 'G-single-item', 'causal', 'x+1', 'x:1 y+1', 'y:1 x:'],
  ['stale read', 'G-single-item-process', 'causal', 'p1 x+1', 'p1 y+1', 'p1 x:'],
  ['lost update', 'lost-update', SNAPSHOT, 'x: x+1', 'x: x+2'],
  ['lost update', 'G-single-item', SNAPSHOT, 'x+1', 'x: x+2', 'x:1,2'],
  ['read skew', 'G-single-item', SNAPSHOT, 'x+1 y+1', 'x+2 y:', 'x:1,2'],
  ['long fork', 'G-nonadjacent-item', SNAPSHOT, 'x+1', 'y+1', 'x:1 y:', 'y:1 x:'],
  ['write skew', 'G2-item', 'repeatable-read', 'x: y+1', 'y: x+1'],
  ['stale read', 'G-single-item-realtime', 'strong-snapshot-isolation', 'x+1', 'x:'],
];

const REGISTERS: Case[] = [
  ['garbage read', 'garbage-read', 'read-uncommitted', 'x=1', 'x:2'],
  ['own write missed', 'internal', 'read-uncommitted', 'x=1 x=2 x:1'],
  ['aborted read', 'G1a', 'read-committed', 'fail x=1', 'x:1'],
  ['intermediate read', 'G1b', 'read-committed', 'x=1 x=2', 'x:1'],
  ['future read', 'future-read', 'read-committed', 'x:1 x=1'],
  ['non-repeatable read', 'internal', 'read-atomic', 'x=1', 'x: x:1'],
  ['fractured read', 'G-single-item', 'read-atomic', 'info x=1 y=1', 'x:1 y:'],
  ['fractured read', 'cyclic-versions', 'read-atomic', 'x=1 y=1', 'x=2 y=2', 'x:1 y:2'],
  ['cyclic versions', 'cyclic-versions', 'causal', 'p1 x=1', 'p1 x=2', 'p1 x:1'],
  ['causality violation', 'G-single-item', 'causal', 'x=1', 'x:1 x=2', 'x:2 y=1', 'y:1 x:1'],
  ['cyclic versions', 'cyclic-versions', 'causal', 'x=1', 'x=2', 'x:1 y=1', 'x:2 z=1', 'y:1 x:2', 'z:1 x:1'],
  ['lost update', 'lost-update', SNAPSHOT, 'x=1', 'x:1 x=2', 'x:1 x=3'],
  ['write skew', 'G2-item', 'repeatable-read', 'x: y=1', 'y: x=1'],
  ['stale read', 'G-single-item-realtime', 'strong-snapshot-isolation', 'x=1', 'x=2', 'x:1'],
  ['dirty write', 'G0-realtime', 'strong-read-uncommitted', '@2 x=1', '@1 x=2'],
  ['long fork', 'G-nonadjacent-item', SNAPSHOT, '@1 x=1 y=1', '@2 x=2', '@3 y=2', 'x:2 y:1', 'y:2 x:1'],
];

function lists(...transactions: string[]): IsolationResult {
  return checkIsolation(sequential('list-append', ...transactions));
}

describe.each<[TransactionModel, Case[]]>([
  ['list-append', LISTS],
  ['rw-register', REGISTERS],
])('%s', (model, cases) => {
  it.each(cases)(
    '%s is reported as %s, which the level %s forbids (%#)',
    (name, type, weakest, ...transactions) => {
      const result = checkIsolation(sequential(model, ...transactions), weakest);
      expect(result.verdict).toBe('invalid');
      expect(result.violated).toContain(weakest);
      expect(result.anomalies).toContainEqual(expect.objectContaining({ type, name }));
    },
  );
});

describe('the outcomes of transactions', () => {
  it.each([
    ['an unknown outcome may be a rollback', 'info x+1', 'x:'],
    ['the reads of an unknown outcome say nothing', 'x+1', 'info x: y+1', 'x:1 y:1'],
    ['an unknown outcome precedes nothing in its process', 'p1 info x+1', 'p1 x:', 'x:1'],
    ['a failed write is not missed', 'fail x+1', 'x:'],
    ['two writes of one transaction lose no update', 'x: x+1 x+2 x:1,2', 'x:1,2'],
  ])('%s', (_, ...transactions) => {
    expect(lists(...transactions)).toMatchObject({ verdict: 'valid', proved: true, violated: [] });
  });

  it('the anomaly explains why a transaction of unknown outcome must have committed', () => {
    expect(lists('info x+1 y+1', 'x:1 y:').anomalies[0]?.sentence).toContain(
      'The outcome of T0 was unknown, but it must have committed: T2 read the 1 that it wrote to key "x".',
    );
  });
});

describe('the result', () => {
  it('lists the strongest levels that hold, and the anomalies that the requested level allows', () => {
    const result = checkIsolation(sequential('list-append', 'x: y+1', 'y: x+1'), SNAPSHOT);
    expect(result).toMatchObject({
      verdict: 'valid',
      proved: true,
      anomalies: [],
      violated: ['repeatable-read', 'strong-snapshot-isolation'],
      holds: ['strong-session-snapshot-isolation', 'strong-causal'],
    });
    expect(result.allowed[0]?.cycle).toEqual([
      {
        from: 0,
        to: 2,
        type: 'rw',
        key: 'x',
        sentence: 'T0 read [] from key "x", without the 1 that T2 appended.',
      },
      {
        from: 2,
        to: 0,
        type: 'rw',
        key: 'y',
        sentence: 'T2 read [] from key "y", without the 1 that T0 appended.',
      },
    ]);
  });

  it('does not call a level proved merely because no violation was found', () => {
    // No transaction reads the two appends to z. In either order, the writer of the first append is in the snapshot of
    // the other writer.
    const history = sequential('list-append', 'z+1 x: y+1', 'z+2 y: x+1');
    const { verdict, proved } = checkIsolation(history, SNAPSHOT);
    expect({ verdict, proved }).toEqual({ verdict: 'valid', proved: false });
  });

  it.each([
    ['strict-serializable', 'no-invocations'],
    ['causal', 'no-processes'],
    ['serializable', undefined],
  ] as const)(
    'says why a history with only completions cannot be checked (level: %s, reason: %s)',
    (level, reason) => {
      const events = [[['append', 1, 1]], [['r', 1, [1]]]].map((value) => ({ type: 'ok', value }));
      const result = checkIsolation(readTransactions(events, { model: 'list-append' }), level);
      expect([result.verdict, result.reason]).toEqual([reason === undefined ? 'valid' : 'unknown', reason]);
    },
  );

  it('accepts the aliases of a level, and refuses an unknown name', () => {
    const history = sequential('list-append', 'x+1');
    expect(checkIsolation(history, 'strong-serializable').isolation).toBe('strict-serializable');
    expect(() => checkIsolation(history, 'toString' as IsolationLevelName)).toThrow(ArgumentError);
    expect(() => checkIsolation([] as never)).toThrow(/readTransactions/);
  });
});

describe('the list of mistakes in the test', () => {
  const mistakesOf = ({ mistakes }: IsolationResult): string[] => mistakes.map(({ type }) => type);

  it('reports a run without commits, and a run without dependencies', () => {
    expect(lists('fail x+1')).toMatchObject({
      verdict: 'unknown',
      mistakes: [{ type: 'nothing-committed' }],
    });
    expect(mistakesOf(lists('x+1', 'y:'))).toEqual(['no-dependencies']);
  });

  it('distinguishes data of an earlier run from a garbage read', () => {
    expect(mistakesOf(lists('x+1', 'x:7,1'))).toEqual(['key-not-empty']);
    expect(mistakesOf(lists('x:1', 'x+1'))).toEqual(['key-not-empty']);
    expect(mistakesOf(lists('x+1', 'x:1,7'))).toEqual([]);
  });

  it.each([
    ['read timed out', ['timeout-as-fail']],
    ['lock wait timeout', []],
    ['serialization failure', []],
  ])(
    'uses the error text to decide whether a timeout was wrongly recorded as a failure: "%s"',
    (error, mistakes) => {
      const events = [
        { type: 'fail', value: [['append', 1, 1]], error },
        { type: 'ok', value: [['r', 1, [1]]] },
      ];
      expect(mistakesOf(checkIsolation(readTransactions(events, { model: 'list-append' })))).toEqual(
        mistakes,
      );
    },
  );

  it('refuses a value that is written twice', () => {
    expect(() => lists('x+1', 'x+1')).toThrow(expect.objectContaining({ code: 'DUPLICATE_WRITE' }));
  });
});

it('checkIsolation merges consecutive appends to a list into one edge', () => {
  const { anomalies } = lists('x+1 y+2', 'x+2', 'x+3', 'x+4 y+1', 'x:1,2,3,4 y:1,2');
  expect(anomalies[0]?.cycle?.map(({ from, to }) => [from, to])).toEqual([
    [0, 6],
    [6, 0],
  ]);
});

it('checkIsolation reports both a short cycle with a real-time edge and a long cycle without one', () => {
  const chain = Array.from({ length: 8 }, (_, key) => `k${key}:1 k${key + 1}+1`);
  const { anomalies } = lists('k0+1', ...chain, 'k8:1 k0:');
  expect(anomalies.map(({ type, cycle }) => [type, cycle?.length])).toEqual([
    ['G-single-item', 10],
    ['G-single-item-realtime', 2],
  ]);
});

it('checkIsolation finds a cycle that exceeds the limits of the search for short cycles', () => {
  const length = 6_000;
  const events = Array.from({ length }, (_, key) => ({
    type: 'ok',
    value: [
      ['append', key, 1],
      ['r', (key + 1) % length, []],
    ],
  }));
  const { anomalies } = checkIsolation(readTransactions(events, { model: 'list-append' }), 'serializable');
  expect(anomalies.map(({ type, cycle }) => [type, cycle?.length])).toEqual([['G2-item', length]]);
});
