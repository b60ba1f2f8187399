import type { Observation } from '../plan.ts';
import type { ObservedLog } from './observed-log.ts';
import { assertSafety } from './observed-node.ts';

interface Origin {
  /** The term of the entry before. */
  readonly parent: number;
  /** The first node seen with the entry. */
  readonly id: string;
}

/**
 * Checks log matching (Raft §5.3) by recording the predecessor of every entry that is seen in any log. A leader only
 * appends, and creates at most one entry per index. A follower accepts an entry only after the same predecessor. So an
 * entry must always have the same predecessor, in every log. By induction, logs that share an entry share all earlier
 * entries, and whole logs need not be compared.
 */
export class LogMatchingCheck {
  /** The origin of each entry, by index and then by term. An index hardly ever has more than one term. */
  readonly #origins: Map<number, Origin>[] = [];

  /** Checks the new entries of a log, from index `from` on. */
  check({ id, term, termAt, last }: Observation, log: ObservedLog, from: number): void {
    let parent = termAt(from - 1) ?? 0;
    for (let index = from; index <= last; index++) {
      const own = Number(log.at(index));
      // Terms never decrease along a log, and a node that accepts an entry is in that term or a later one.
      assertSafety(
        own >= parent && own <= term,
        'log-terms',
        () => `${id}, in term ${term}, has an entry ${own}/${index} behind one of term ${parent}`,
      );
      this.#sameParent(id, index, own, parent);
      parent = own;
    }
  }

  #sameParent(id: string, index: number, term: number, parent: number): void {
    const origins = (this.#origins[index] ??= new Map<number, Origin>());
    const known = origins.get(term);
    if (known === undefined) origins.set(term, { parent, id });
    else
      assertSafety(
        known.parent === parent,
        'log-matching',
        () =>
          `${id} has ${term}/${index} behind ${parent}/${index - 1}, and ${known.id} had it behind ${known.parent}/${index - 1}`,
      );
  }
}
