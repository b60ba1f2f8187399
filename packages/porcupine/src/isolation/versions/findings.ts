import { NONE } from '../transaction-table.ts';

/** The kinds of anomaly that are found without the dependency graph. */
export type FindingKind =
  | 'garbage'
  | 'duplicate'
  | 'own-write'
  | 'aborted'
  | 'dirty-update'
  | 'intermediate'
  | 'incompatible'
  | 'append-order'
  | 'future'
  | 'non-repeatable'
  | 'lost-update';

/**
 * A read that shows an anomaly, and the steps that it conflicts with. For a garbage element in a list, `first` is the
 * position of that element.
 */
export interface Finding {
  readonly read: number;
  readonly first: number;
  readonly second: number;
}

/** The maximum number of findings of each kind that are kept and examined for signs of a mistake in the test. */
const KEPT = 1_000;

export class Findings {
  readonly byKind = new Map<FindingKind, { readonly examples: Finding[]; count: number }>();

  add(kind: FindingKind, read: number, first = NONE, second = NONE): void {
    const found = this.byKind.get(kind) ?? { examples: [], count: 0 };
    this.byKind.set(kind, found);
    if (found.count++ < KEPT) found.examples.push({ read, first, second });
  }

  of(kind: FindingKind): readonly Finding[] {
    return this.byKind.get(kind)?.examples ?? [];
  }
}
