import { describe, expect, it } from 'vitest';
import { Rng } from '../../rng.test.support.ts';
import { checkHistory } from '../../check.ts';
import { readHistory } from '../../history/history.ts';
import { createChecker } from '../../stream/checker.ts';
import { queue } from './model.ts';

type Event = readonly [process: number, type: string, f: string, value?: unknown];

function verdictOf(...events: readonly Event[]) {
  const history = readHistory(
    events.map(([process, type, f, value]) => ({ process, type, f, value })),
    queue,
  );
  const { verdict } = checkHistory(history, queue);
  // The fast path has to agree with the search.
  expect(checkHistory(history, queue, { fastPaths: false }).verdict).toBe(verdict);
  return verdict;
}

const enqueue = (process: number, value: number): Event[] => [
  [process, 'invoke', 'enqueue', value],
  [process, 'ok', 'enqueue', value],
];

describe('a drain of a queue', () => {
  const both = [...enqueue(0, 1), ...enqueue(0, 2), [1, 'invoke', 'drain'] as const];

  it('must return all elements, in order', () => {
    expect(verdictOf(...both, [1, 'ok', 'drain', [1, 2]])).toBe('valid');
    expect(verdictOf(...both, [1, 'ok', 'drain', [2, 1]])).toBe('invalid');
    expect(verdictOf(...both, [1, 'ok', 'drain', [1]])).toBe('invalid');
    expect(verdictOf(...both, [1, 'ok', 'drain', [1, 2, 3]])).toBe('invalid');
  });

  it('allows other operations between its dequeues', () => {
    const two = [...both, ...enqueue(0, 3), [2, 'invoke', 'drain'] as const];
    const end = (one: readonly number[], other: readonly number[]) =>
      verdictOf(...two, [1, 'ok', 'drain', one], [2, 'ok', 'drain', other]);
    expect(end([1, 3], [2])).toBe('valid');
    expect(end([], [1, 2, 3])).toBe('valid');
    expect(end([3, 1], [2])).toBe('invalid');
    expect(end([1], [2])).toBe('invalid');
  });

  it('may have removed elements if its outcome is unknown, but not if it failed', () => {
    const later: Event[] = [
      [2, 'invoke', 'dequeue'],
      [2, 'ok', 'dequeue', 2],
    ];
    expect(verdictOf(...both, [1, 'info', 'drain'], ...later)).toBe('valid');
    expect(verdictOf(...both, ...later)).toBe('valid');
    expect(verdictOf(...both, [1, 'fail', 'drain'], ...later)).toBe('invalid');
  });

  it('is valid in every history of a correct queue', () => {
    for (let seed = 1; seed <= 60; seed++) expect(verdictOf(...simulate(seed))).toBe('valid');
  });

  it('is refused by the online checker', () => {
    const checker = createChecker(queue);
    expect(() => checker.add({ process: 0, type: 'invoke', f: 'drain' })).toThrow(
      /take effect at a single point/,
    );
  });
});

/** Three clients of a queue, two of which drain it, one dequeue at a time. */
function simulate(seed: number): Event[] {
  const rng = new Rng(seed);
  const events: Event[] = [];
  const stored: number[] = [];
  const draining: (number[] | undefined)[] = [];
  let last = 0;
  for (let step = 0; step < 14; step++) {
    const process = rng.below(3);
    const taken = draining[process];
    if (process === 0) {
      events.push(...enqueue(0, ++last));
      stored.push(last);
    } else if (taken === undefined) {
      events.push([process, 'invoke', 'drain']);
      draining[process] = [];
    } else if (stored.length > 0) taken.push(stored.shift()!);
    else {
      events.push([process, 'ok', 'drain', taken]);
      draining[process] = undefined;
    }
  }
  return events;
}
