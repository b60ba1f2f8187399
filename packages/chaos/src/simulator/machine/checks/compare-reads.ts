import { messageOf } from '../../../errors.ts';
import { findDifference, toTree, withoutBytes, type Difference, type ValueTree } from './value-tree.ts';

/** A query of `read`, and the value that it gave on the first of the other state machines. */
export interface Read {
  readonly query: (stateMachine: never) => unknown;
  readonly value: unknown;
  readonly ignoredFields: ReadonlySet<string>;
}

/** A difference counts once both state machines have repeated their values this many times: a query may choose a key by chance. */
const REPEATS = 16;

/** The first of `others` on which the query gives another value than on `reference`. */
export function findReadDifference<Other extends { readonly machine: { readonly user: unknown } }>(
  { query, value, ignoredFields }: Read,
  reference: unknown,
  others: readonly Other[],
): { readonly other: Other; readonly difference: Difference } | null {
  // The replica refuses such a query, and its error says why.
  if (value instanceof Promise) return null;
  // A query may serialize the state, whose bytes differ between equal states.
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
