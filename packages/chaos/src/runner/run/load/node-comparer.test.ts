import { expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import { NodeComparer } from './node-comparer.ts';

useVirtualTime();

/** Compares 40 keys one after another, each for a second. `answer` is undefined for a read that fails. */
async function compare(answer: (process: number, elapsedMs: number) => number | undefined) {
  const [begin, { signal }] = [performance.now(), new AbortController()];
  let lastReads = 0;
  const comparer = new NodeComparer({
    processes: new Map([
      ['n1', [0]],
      ['n2', [1]],
    ]),
    required: ['n1', 'n2'],
    convergenceMs: 15_000,
    signal,
    read: async (process, _, comparison) => {
      const result = answer(process, performance.now() - begin);
      if (comparison === 'last') lastReads++;
      return { type: result === undefined ? 'fail' : 'ok', result } as CompletedOperation;
    },
  });
  for (let key = 0; key < 40; key++)
    await Promise.all([comparer.compare({ f: 'read', key: `k${key}` }), pauseFor(1000, signal)]);
  return { lastReads, seconds: Math.round((performance.now() - begin) / 1000) };
}

it('the comparer waits for an election that happens late in the final reads', async () => {
  expect(await compare((_, ms) => (ms >= 30_000 && ms < 30_600 ? undefined : 1))).toEqual({
    lastReads: 0,
    seconds: 40,
  });
});

it('the comparer waits only once for nodes that never agree', async () => {
  expect(await compare((process) => process)).toEqual({ lastReads: 80, seconds: 54 });
});

it.each([
  ['at the same time on all its processes', 4, 2],
  ['on its first process if the others cannot connect', 1, 9],
])('the comparer reads from a node %s', async (_, connections, rounds) => {
  const [begin, { signal }] = [performance.now(), new AbortController()];
  const answered: Operation[] = [];
  const comparer = new NodeComparer({
    processes: new Map([['n1', [0, 1, 2, 3]]]),
    required: ['n1'],
    convergenceMs: 0,
    signal,
    read: async (process, operation) => {
      await pauseFor(1000, signal);
      if (process < connections) answered.push(operation);
      return { type: process < connections ? 'ok' : 'fail', result: 1 } as CompletedOperation;
    },
  });
  await Promise.all(Array.from({ length: 8 }, (_, key) => comparer.compare({ f: 'read', key: `k${key}` })));
  expect(answered).toHaveLength(8);
  expect(performance.now() - begin).toBeLessThanOrEqual(1000 * rounds);
});

/**
 * Compares the reads of `keys` keys on two nodes. The second node may lack data. Returns the answers of that node, and
 * how each answer was marked.
 */
async function compareSpread(lacks: (read: number, elapsedMs: number) => boolean, keys = 1) {
  const [begin, { signal }] = [performance.now(), new AbortController()];
  const answers: string[] = [];
  const comparer = new NodeComparer({
    processes: new Map([
      ['n1', [0]],
      ['n2', [1]],
    ]),
    required: ['n1', 'n2'],
    convergenceMs: 2000,
    signal,
    read: async (process, _, comparison) => {
      const result = process === 1 && lacks(read, performance.now() - begin) ? 'wrong' : 'right';
      if (process === 1) answers.push(`${comparison} ${result}`);
      read += process;
      await pauseFor(20, signal);
      return { type: 'ok', result } as CompletedOperation;
    },
  });
  let read = 0;
  for (let key = 0; key < keys; key++, read = 0) await comparer.compare({ f: 'read', key: `k${key}` });
  return { answers, seconds: (performance.now() - begin) / 1000 };
}

it.each([2, 20])(
  'the comparer records a difference between nodes that recurs in only one of %i comparisons',
  async (period) => {
    expect((await compareSpread((read) => read % period === 0)).answers.at(-1)).toBe('last wrong');
  },
);

it('the comparer records no difference if the nodes begin to agree just before the deadline', async () => {
  const { answers } = await compareSpread((read, ms) => read % 2 === 0 && ms < 1990);
  expect(answers).not.toContain('last wrong');
  expect(answers.slice(-50)).not.toContain('early wrong');
});

it('the comparer compares only once if the nodes agree immediately', async () => {
  expect((await compareSpread(() => false)).answers).toEqual(['early right']);
});

it('the comparer spends less time confirming each difference after many differences have proved temporary', async () => {
  expect((await compareSpread((read) => read === 0, 150)).seconds).toBeLessThan(90);
});
