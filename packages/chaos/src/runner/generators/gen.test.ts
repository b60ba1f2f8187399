import { describe, expect, it } from 'vitest';

import type { CompletedOperation } from '../history/completed-operation.ts';
import { gen } from './gen.ts';
import { isWait, startGenerator, type OperationGenerator } from './generator.ts';
import { ProcessRandoms } from './process-randoms.ts';

const [A, B] = [{ f: 'a' }, { f: 'b' }];

/** Three processes in virtual time. An operation takes 10 ms, and every third succeeds. */
function drive(generator: OperationGenerator, untilMs = 10_000, seed = 1): CompletedOperation[] {
  const source = startGenerator(generator, { seed, processes: [0, 1, 2] });
  const randoms = new ProcessRandoms(seed);
  const states = [0, 1, 2].map((process) => ({ process, due: 0, pending: [] as CompletedOperation[] }));
  const all: CompletedOperation[] = [];
  let count = 0;
  for (;;) {
    const state = states.reduce((first, other) => (other.due < first.due ? other : first));
    const { process, due: time } = state;
    if (time >= untilMs) return all;
    for (const operation of state.pending.splice(0)) source.observe(operation);
    const previous = all.findLast((operation) => operation.process === process);
    const next = source.next({
      process,
      random: randoms.of(process),
      unique: () => ++count,
      timeMs: time,
      previous,
    });
    state.due += next === null ? Infinity : isWait(next) ? next.waitMs : 10;
    if (next === null || isWait(next)) continue;
    const index = all.length;
    all.push({
      key: '',
      value: null,
      ...next,
      result: null,
      final: false,
      process,
      index,
      endIndex: index,
      time,
      endTime: state.due,
      type: index % 3 === 2 ? 'ok' : 'fail',
    });
    state.pending.push(...all.slice(-1));
  }
}

const text = (operations: readonly CompletedOperation[]): string => operations.map(({ f }) => f).join('');

describe('gen', () => {
  it('mix picks operations by weight, and in the same order for the same seed', () => {
    const mixed = gen.limit(400, gen.mix([A, B, { f: 'never' }], [3, 1, 0]));
    expect(text(drive(mixed))).toBe(text(drive(mixed)));
    expect(text(drive(mixed))).not.toBe(text(drive(mixed, 10_000, 2)));
    expect(text(drive(mixed)).replaceAll('b', '')).toMatch(/^a{270,330}$/);
  });

  it('mix continues until all of its generators have ended', () => {
    expect([...text(drive(gen.mix([[A, A], gen.limit(3, B)])))].sort().join('')).toBe('aabbb');
  });

  it('stagger spreads operations over time, and timeLimit ends them', () => {
    const operations = drive(gen.timeLimit(5000, gen.stagger(100, A)));
    expect(text(operations)).toMatch(/^a{35,65}$/);
    expect(new Set(operations.map(({ process }) => process)).size).toBe(3);
  });

  it('phases begins a phase only when the previous phase has completed', () => {
    const operations = drive(gen.phases(gen.limit(4, A), [B], gen.sleep(500), [A]));
    expect(text(operations)).toBe('aaaaba');
    expect(operations[4]?.time).toBeGreaterThanOrEqual(operations[3]?.endTime ?? NaN);
    expect(operations[5]?.time).toBeGreaterThan(500);
  });

  it('reserve sets processes aside for a generator, and eachProcess gives each process its own copy', () => {
    const operations = drive(gen.reserve(1, gen.limit(3, A), gen.eachProcess([B, B])));
    expect(
      operations
        .map(({ process, f }) => `${process}${f}`)
        .sort()
        .join(''),
    ).toBe('0a0a0a1b1b2b2b');
    expect(() => drive(gen.reserve(3, A, B))).toThrow(/raise the concurrency/);
  });

  it('perKey retires a key when its operations are used up, or when its generator has ended', () => {
    for (const [generator, expected] of [
      [gen.perKey(gen.phases([A], B), { keys: 1, operationsPerKey: 4 }), 'abbb'],
      [gen.perKey([A, B], { keys: 2 }), 'ab'],
    ] as const) {
      const operations = drive(generator, 300);
      for (const key of ['k0_0', 'k0_1'])
        expect(text(operations.filter((one) => one.key === key))).toBe(expected);
    }
  });

  it('lets generators react to the outcomes of operations', () => {
    const retiring = gen.perKey(A, { keys: 1, retireAfter: ({ type }) => type === 'ok' });
    expect(drive(gen.reserve(1, retiring, []), 40).map(({ key }) => key)).toEqual([
      'k0_0',
      'k0_0',
      'k0_0',
      'k0_1',
    ]);
    expect(text(drive(gen.reserve(1, gen.untilOk(A), [])))).toBe('aaa');
    const retrying = gen.reserve(1, ({ previous }) => (previous?.type === 'ok' ? B : A), []);
    expect(text(drive(retrying, 50))).toBe('aaaba');
  });

  it.each([
    () => gen.mix([]),
    () => gen.mix([A, B], [1]),
    () => gen.limit(A as never, 3 as never),
    () => gen.stagger(NaN, A),
    () => gen.phases(A, { op: 'read' } as never),
    () => gen.perKey(A, { keys: 0 }),
  ])('refuses invalid arguments: %s', (make) => {
    expect(make).toThrow(expect.objectContaining({ code: 'bad_arguments' }));
  });
});
