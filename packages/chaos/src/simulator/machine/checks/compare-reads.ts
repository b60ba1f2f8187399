import { messageOf } from '../../../errors.ts';
import { findDifference, toTree, withoutBytes, type Difference, type ValueTree } from './value-tree.ts';

/**
 * A query that was passed to `read`, and the value that it returned on the first of the state machines that are
 * compared with the reference.
 */
export interface Read {
  readonly query: (stateMachine: never) => unknown;
  readonly value: unknown;
  readonly ignoredFields: ReadonlySet<string>;
}

/**
 * A difference counts only after both state machines have returned their values this many times, because a query may
 * choose a key at random.
 */
const REPEATS = 16;

/** Finds the first of `others` on which the query returns a different value than on `reference`. */
export function findReadDifference<Other extends { readonly machine: { readonly user: unknown } }>(
  { query, value, ignoredFields }: Read,
  reference: unknown,
  others: readonly Other[],
): { readonly other: Other; readonly difference: Difference } | null {
  // The replica rejects an asynchronous query itself, with an error that explains why.
  if (value instanceof Promise) return null;
  // Ignore bytes. A query may serialize the state, and equal states can be serialized to different bytes.
  const treeOf = (answer: unknown): ValueTree => withoutBytes(toTree(answer, ignoredFields));
  const ask = (user: unknown): ValueTree => {
    try {
      return treeOf(query(user as never));
    } catch (error) {
      return `an error: ${messageOf(error)}`;
    }
  };
  const repeats = (user: unknown, tree: ValueTree): boolean =>
    Array.from({ length: REPEATS }).every(() => findDifference(tree, ask(user), '') === null);
  const first = treeOf(value);
  const expected = ask(reference);
  for (const [position, other] of others.entries()) {
    const actual = position === 0 ? first : ask(other.machine.user);
    const difference = findDifference(expected, actual, 'the value of a read');
    if (difference !== null && repeats(reference, expected) && repeats(other.machine.user, actual))
      return { other, difference };
  }
  return null;
}
