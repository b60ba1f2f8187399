import type { NoteRecord } from '../history/event.ts';

/** The first failure of one assertion on one node. */
export interface FailedAssertion extends NoteRecord {
  readonly kind: 'assertion';
  readonly node: string;
  readonly assertion: string;
}

/** Beyond this many, failures add nothing to the verdict, and would only bloat the history and the report. */
const MOST_FAILURES = 50;

/** Passes on only the first failure of each assertion on each node. */
export class FirstFailures {
  readonly #seen = new Set<string>();
  readonly #onFailure: (failure: FailedAssertion) => void;

  constructor(onFailure: (failure: FailedAssertion) => void) {
    this.#onFailure = onFailure;
  }

  /** `describe` is called only for a failure that is passed on. */
  add(node: string, assertion: string, describe: () => Omit<NoteRecord, 'kind'>): void {
    const key = `${node}\n${assertion}`;
    if (this.#seen.size >= MOST_FAILURES || this.#seen.has(key)) return;
    this.#seen.add(key);
    this.#onFailure({ ...describe(), kind: 'assertion', node, assertion });
  }
}
