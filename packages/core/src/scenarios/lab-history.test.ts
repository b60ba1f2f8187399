import { describe, expect, it } from 'vitest';

import { whyNotLinearizable, type Operation } from './lab-history.test.support.ts';

/**
 * Creates an operation. If `what` is a string, the operation appends it. If `what` is a list, the operation is a read
 * that saw this list.
 */
function operation(what: string | readonly string[], begin: number, end: number): Operation {
  const append = typeof what === 'string';
  return { client: 'c', key: 'k', begin, end, item: append ? what : null, seen: append ? null : what };
}

const last =
  (...items: string[]) =>
  () =>
    items;

describe('the linearizability check for histories', () => {
  it('allows overlapping operations to take effect in either order', () => {
    const history = [operation('a', 0, 5), operation('b', 1, 4), operation(['b'], 2, 6)];
    expect(whyNotLinearizable(history, last('b', 'a'))).toBeNull();
  });

  it('rejects a read that misses an append which was acknowledged before the read began', () => {
    const history = [operation('a', 0, 1), operation([], 2, 3)];
    expect(whyNotLinearizable(history, last('a'))).toContain('had ended before');
  });

  it('rejects a read that sees fewer items than an earlier read', () => {
    const history = [operation('a', 0, 9), operation(['a'], 1, 2), operation([], 3, 4)];
    expect(whyNotLinearizable(history, last('a'))).toContain('had ended before');
  });

  it('rejects an append that is ordered before another append which had ended before it began', () => {
    const history = [operation('a', 0, 1), operation('b', 2, 3)];
    expect(whyNotLinearizable(history, last('b', 'a'))).toContain('had ended before');
  });

  it('rejects items that are lost, duplicated, never appended, or seen in a different order', () => {
    const history = [operation('a', 0, 1), operation('b', 0, 1)];
    expect(whyNotLinearizable(history, last('a'))).toContain('lost');
    expect(whyNotLinearizable(history, last('a', 'b', 'a'))).toContain('twice');
    expect(whyNotLinearizable(history, last('a', 'b', 'c'))).toContain('nobody');
    const seen = [...history, operation(['b'], 0, 3)];
    expect(whyNotLinearizable(seen, last('a', 'b'))).toContain('does not begin with');
  });

  it('accepts an unanswered operation whether or not it took effect', () => {
    const history = [operation('a', 0, Infinity), operation('b', 1, 2)];
    expect(whyNotLinearizable(history, last('b', 'a'))).toBeNull();
    expect(whyNotLinearizable(history, last('b'))).toBeNull();
  });
});
