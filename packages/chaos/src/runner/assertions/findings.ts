import type { NoteRecord } from '../history/event.ts';

/** A failure of one assertion on one node. */
export interface FailedAssertion extends NoteRecord {
  readonly kind: 'assertion';
  readonly node: string;
  readonly assertion: string;
}

/** Beyond this many, failures add nothing to the verdict, and would only bloat the history and the report. */
const MOST_FAILURES = 50;

/** A broad pattern may match several different errors, but must leave room for the other patterns. */
const MOST_VARIANTS = 3;

/** Passes on only the first failure of each assertion on each node, in up to three variants. */
export class FirstFailures {
  /** By node and assertion. */
  readonly #variants = new Map<string, Set<string>>();
  #count = 0;
  readonly #onFailure: (failure: FailedAssertion) => void;

  constructor(onFailure: (failure: FailedAssertion) => void) {
    this.#onFailure = onFailure;
  }

  /** `describe` is called only for a failure that is passed on. */
  add(node: string, assertion: string, describe: () => Omit<NoteRecord, 'kind'>, variant = ''): void {
    if (this.#count >= MOST_FAILURES) return;
    const seen = this.#variants.getOrInsertComputed(`${node}\n${assertion}`, () => new Set());
    if (seen.size >= MOST_VARIANTS || seen.has(variant)) return;
    seen.add(variant);
    this.#count++;
    this.#onFailure({ ...describe(), kind: 'assertion', node, assertion });
  }
}
