import { describe, expect, it } from 'vitest';
import { ArgumentError, HistoryError, ModelError } from '../errors.ts';
import { kv } from '../models/register/kv.ts';
import { set } from '../models/set/model.ts';
import { createChecker } from './checker.ts';
import { streamed } from './run.test.support.ts';

describe('createChecker', () => {
  const event = (process: number, type: string, f: string, value: unknown = null, key = 'k') => ({
    process,
    type,
    f,
    key,
    value,
  });
  const put = (process: number, value: number, key = 'k') => [
    event(process, 'invoke', 'put', value, key),
    event(process, 'ok', 'put', null, key),
  ];
  const get = (process: number, value: number | null, key = 'k') => [
    event(process, 'invoke', 'get', null, key),
    event(process, 'ok', 'get', value, key),
  ];
  const feed = (checker: ReturnType<typeof createChecker>, ...events: object[]) =>
    events.forEach(checker.add, checker);

  it('keeps operations only for the most recently used keys, but remembers the state of the other keys', () => {
    const checker = createChecker(kv, { contextKeys: 2 });
    for (let key = 0; key < 50; key++) feed(checker, ...put(1, 1, `k${key}`), ...put(1, 2, `k${key}`));
    expect(checker.status().held).toBe(4);
    feed(checker, ...get(1, 2, 'k0'), ...get(1, 1, 'k1'));
    expect(checker.status().invalid.map(({ key }) => key)).toEqual(['k1']);
  });

  it('tracks which of two operations of unknown outcome produced a value, since the other may be needed later', () => {
    const lost = (process: number, f: string, value: unknown) => [
      event(process, 'invoke', f, value),
      event(process, 'info', f, value),
    ];
    const checker = createChecker(kv);
    feed(
      checker,
      ...put(1, 0),
      ...lost(2, 'put', 1),
      ...lost(3, 'cas', [0, 1]),
      ...get(1, 1),
      ...put(1, 5),
      ...get(1, 1),
    );
    expect(checker.finish().verdict).toBe('valid');
  });

  it('lets two writes of unknown outcome both take effect, with a read between them', () => {
    const checker = createChecker(kv);
    for (const value of [1, 2])
      feed(checker, event(value, 'invoke', 'put', value), event(value, 'info', 'put'));
    feed(checker, event(3, 'invoke', 'get'), event(4, 'invoke', 'get'));
    feed(checker, event(4, 'ok', 'get', 2), event(3, 'ok', 'get', 1), ...get(5, 2));
    expect(checker.finish().verdict).toBe('valid');
  });

  it('holds a bounded number of settled operations, however long the history is', () => {
    const checker = createChecker(kv);
    let most = 0;
    for (let i = 0; i < 20_000; i++) {
      const key = `k${i % 5}`;
      checker.add(event(1, 'invoke', 'put', i, key));
      feed(checker, ...get(2, i, key));
      checker.add(event(1, 'ok', 'put', null, key));
      if (i % 100 === 0)
        feed(checker, event(10 + i, 'invoke', 'put', -i, key), event(10 + i, 'info', 'put', null, key));
      if (i % 100 === 1) feed(checker, ...get(2, i, key));
      most = Math.max(most, checker.status().held);
    }
    expect(most).toBeLessThan(5 * 3 * 64);
    expect(checker.status()).toMatchObject({ operations: 40_400, waiting: [], invalid: [] });
    expect(checker.finish()).toMatchObject({ verdict: 'valid', operations: 40_400 });
  });

  it('reports and explains a violation as soon as the event that proves it arrives', () => {
    const told: unknown[] = [];
    const checker = createChecker(kv, { onInvalid: (partition) => told.push(partition) });
    for (let i = 0; i < 500; i++) feed(checker, ...put(1, i), ...get(2, i));
    checker.add(event(3, 'invoke', 'get'));
    expect(told).toEqual([]);
    checker.add(event(3, 'ok', 'get', 497));
    expect(told).toMatchObject([
      { key: 'k', verdict: 'invalid', startingFrom: expect.stringMatching(/^\d+$/) as string },
    ]);
    expect(told[0]).toMatchObject({
      explanation: {
        kind: 'stale-read',
        sentence: expect.stringMatching(
          /^process 3's read \(index 2000–2001\) on key k returned 497, but /,
        ) as string,
      },
    });
    expect(checker.status()).toMatchObject({ invalid: told, held: 0 });
    feed(checker, ...put(1, 9), ...put(1, 1, 'other'));
    expect(checker.finish()).toMatchObject({
      verdict: 'invalid',
      partitions: [
        { key: 'k', verdict: 'invalid', operations: 1002 },
        { key: 'other', verdict: 'valid', operations: 1 },
      ],
    });
  });

  it('reports which keys are waiting, and why', () => {
    const checker = createChecker(kv);
    feed(checker, ...put(1, 1), event(9, 'invoke', 'put', 2));
    expect(checker.status()).toMatchObject({ waiting: [] });
    for (let i = 0; i < 100; i++) feed(checker, ...get(1, 1), ...put(2, 5, 'other'));
    expect(checker.status()).toMatchObject({ waiting: [{ key: 'k', hold: 'open' }] });
    expect(checker.status().held).toBeGreaterThan(20);
    checker.add(event(9, 'ok', 'put'));
    expect(checker.status()).toMatchObject({ waiting: [] });
    feed(checker, ...get(1, 2));
    expect(checker.finish().verdict).toBe('valid');
  });

  it('leaves a key with too many possible orders to the final search, and reports that', () => {
    const told: unknown[] = [];
    const checker = createChecker(kv, { maxStates: 10, onInvalid: ({ key }) => told.push(key) });
    const clients = [...Array(8).keys()];
    feed(checker, ...clients.map((i) => event(i, 'invoke', 'append', `${i}.`)));
    feed(checker, ...clients.map((i) => event(i, 'ok', 'append')));
    expect(checker.status()).toMatchObject({ waiting: [{ key: 'k', hold: 'orders', held: 8 }] });
    feed(checker, event(0, 'invoke', 'append', 'x'), event(0, 'fail', 'append'));
    expect(checker.status().held).toBe(8);
    feed(checker, event(1, 'invoke', 'get'), event(1, 'ok', 'get', '0.1.2.3.4.5.6.7'));
    expect(checker.finish()).toMatchObject({
      verdict: 'invalid',
      partitions: [{ explanation: {}, startingFrom: 'nothing' }],
    });
    expect(told).toEqual(['k']);
  });

  it('gives up on a key rather than hold more than maxHeld operations', () => {
    const checker = createChecker(kv, { maxHeld: 100 });
    feed(checker, event(9, 'invoke', 'put', 2), ...put(1, 1, 'other'));
    for (let i = 0; i < 200; i++) feed(checker, ...get(1, 1));
    expect(checker.status().held).toBeLessThan(100);
    expect(checker.finish()).toMatchObject({
      verdict: 'unknown',
      reason: 'memory',
      partitions: [
        { key: 'k', verdict: 'unknown', reason: 'memory', operations: 201 },
        { key: 'other', verdict: 'valid' },
      ],
    });
  });

  it('ends the final search at the time limit', () => {
    const checker = createChecker(kv, { maxStates: 0, timeLimit: 0 });
    feed(checker, ...put(1, 1));
    expect(checker.finish()).toMatchObject({ verdict: 'unknown', reason: 'time' });
  });

  it('partitions a set only by key and not by value, because a read of the whole set may still come', () => {
    const add = (value: number) => [event(1, 'invoke', 'add', value), event(1, 'ok', 'add', true)];
    const checker = createChecker(set);
    feed(checker, ...add(1), ...add(2), event(2, 'invoke', 'read'), event(2, 'ok', 'read', [1]));
    expect(checker.finish()).toMatchObject({ verdict: 'invalid', partitions: [{ key: 'k', operations: 3 }] });
  });

  it('ignores nemesis events, and forgets failed operations', () => {
    const checker = createChecker(kv);
    feed(checker, { process: 'nemesis', type: 'info', f: 'kill' }, event(1, 'invoke', 'put', 1));
    feed(checker, ...get(2, null), event(1, 'fail', 'put', 1), ...get(2, null));
    expect(checker.finish()).toMatchObject({ verdict: 'valid', partitions: [{ operations: 3 }] });
    expect(createChecker(kv).finish()).toEqual({
      verdict: 'unknown',
      reason: 'no-success',
      partitions: [],
      operations: 0,
    });
  });

  it('refuses invalid options and events', () => {
    expect(() => createChecker(kv, { maxHeld: -1 })).toThrow('expected maxHeld to be 0 or more, found -1');
    const checker = createChecker(kv);
    feed(checker, ...put(1, 1));
    expect(() => checker.add(event(1, 'ok', 'put'))).toThrow(HistoryError);
    expect(() => checker.add(event(1, 'ok', 'put'))).toThrow(expect.objectContaining({ line: 4 }));
    checker.finish();
    expect(() => checker.add(event(1, 'invoke', 'put', 1))).toThrow(ArgumentError);
    const torn = createChecker(
      streamed(kv, (operations) => [...operations, 1].map((_, key) => ({ key, operations }))),
    );
    expect(() => torn.add({ process: 1, type: 'invoke', f: 'x' })).toThrow(
      'to put an operation into one partition',
    );
  });

  it('throws a ModelError if the model throws', () => {
    const broken = {
      ...kv,
      step() {
        throw new RangeError('unlucky');
      },
    };
    const checker = createChecker(broken);
    checker.add(event(1, 'invoke', 'put', 1));
    expect(() => checker.add(event(1, 'ok', 'put'))).toThrow(ModelError);
  });
});
