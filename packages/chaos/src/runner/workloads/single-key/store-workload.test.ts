import { SeededRandom } from '@seaworthy/core/internal';
import { describe, expect, it } from 'vitest';

import { startGenerator, type GeneratorContext } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import type { KeyOptions } from '../options.ts';
import { kvWorkload, registerWorkload } from './store-workload.ts';

/** One process for each of three nodes, during a fault. */
function clientsOf(workload: typeof kvWorkload, options: KeyOptions = {}, keys?: number) {
  const source = startGenerator(workload({ cas: false, ...options }).generator, {
    seed: 1,
    processes: [0, 1, 2],
    keys,
  });
  const faults = { begun: 1, ended: 0, kills: 0, isInjecting: false, leader: 'n0' };
  const random = new SeededRandom(1);
  let count = 0;
  const state = { timeMs: 0, faults, random, unique: () => ++count, previous: undefined };
  const next = (process: number): Operation =>
    source.next({ ...state, process } satisfies GeneratorContext) as Operation;
  const perform = (process: number): Operation => {
    const operation = next(process);
    const outcome = { process, node: `n${process}`, type: 'ok', time: 0, endTime: 1e6 };
    source.observe({ ...operation, ...outcome } as CompletedOperation);
    return operation;
  };
  const many = (length: number): Operation[] => Array.from({ length }, (_, at) => perform(1 + (at % 2)));
  return { state, next, perform, many };
}

describe.each([
  ['kv', kvWorkload, 'get'],
  ['register', registerWorkload, 'read'],
])('%s', (_, workload, read) => {
  it('reads the last written key through a new leader', () => {
    const { state, perform, many } = clientsOf(workload);
    perform(0);
    const last = many(50).findLast(({ f }) => f !== read);
    perform(0);
    state.faults.leader = 'n1';
    expect(perform(1)).toEqual({ f: read, key: last?.key });
    const first = perform(1);
    expect(first.f).not.toBe(read);
    expect([0, 2].map(perform)).toEqual([0, 2].map(() => ({ f: read, key: first.key })));
  });

  it.each([
    [{ keys: 1, operationsPerKey: 10_000 }, undefined, 1],
    [{ operationsPerKey: 10_000 }, undefined, 8],
    [{ keys: 1 }, undefined, 1],
    [{}, 1, 1],
  ])(
    'keeps to the configured number of keys even when a write stalls (options: %j, keys set by the run: %s)',
    (options, keys, expected) => {
      const { state, next, many } = clientsOf(workload, options, keys);
      while (next(0).f === read);
      state.timeMs = 1000;
      const operations = many('operationsPerKey' in options ? 2000 : 50);
      expect(new Set(operations.map(({ key }) => key)).size).toBe(expected);
    },
  );

  it('leaves half of the keys that keep evidence to the final reads', () => {
    const operations = clientsOf(workload)
      .many(3000)
      .filter(({ key }) => /^.8\./.test(key ?? ''));
    const keysOf = (all: Operation[]): number => new Set(all.map(({ key }) => key)).size;
    const share = keysOf(operations.filter(({ f }) => f === read)) / keysOf(operations);
    expect(share).toBeGreaterThan(0.25);
    expect(share).toBeLessThan(0.55);
  });

  it('stops writing to a key and only reads it once a write to it has stalled', () => {
    const { state, next, many } = clientsOf(workload);
    let stalled = next(0);
    while (stalled.f === read || !/^.[0-7]\./.test(stalled.key ?? '')) stalled = next(0);
    state.timeMs = 1000;
    const later = many(300).filter(({ key }) => key === stalled.key);
    expect(new Set(later.map(({ f }) => f))).toEqual(new Set([read]));
  });
});

it('kv reads keys long after it has deleted them', () => {
  const operations = clientsOf(kvWorkload).many(5000);
  const deletedAt = new Map<string | undefined, number>();
  const written = new Set<string | undefined>();
  const late = operations.filter(({ f, key }, at) => {
    if (f === 'delete' && written.has(key)) deletedAt.set(key, at);
    else if (f !== 'get') deletedAt.delete(key);
    if (f === 'put') written.add(key);
    return f === 'get' && at - (deletedAt.get(key) ?? at) > 500;
  });
  expect(late.length).toBeGreaterThan(50);
});
