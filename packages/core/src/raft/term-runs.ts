import type { LogIndex, OmittedEntries, Term, TermRun } from './types.ts';

/** The terms of consecutive entries. Terms never decrease along a log (Raft §5.3), so a few runs describe them all. */
export class TermRuns {
  /** In ascending order. Each run ends just before the next run begins. */
  #runs: TermRun[];
  #last: number;

  /** Starts with the terms of `omitted`, or empty. */
  constructor(omitted?: OmittedEntries) {
    this.#runs = [...(omitted?.terms ?? [])];
    this.#last = omitted?.through ?? 0;
  }

  get runs(): readonly TermRun[] {
    return this.#runs;
  }

  /** `index` must directly follow the last index. */
  add(index: LogIndex, term: Term): void {
    if (this.#runs.at(-1)?.term !== term) this.#runs.push({ first: index, term });
    this.#last = index;
  }

  /** The term at `index`; undefined if the runs do not cover that index. */
  at(index: number): Term | undefined {
    return index > this.#last ? undefined : this.#runs[this.#runOf(index)]?.term;
  }

  /** The last index, not after `index`, whose term is at most `limit`; undefined where there is none. */
  lastIndexOfTermAtMost(index: number, limit: Term): number | undefined {
    const from = this.#runOf(index);
    for (let at = from; at >= 0; at--)
      if ((this.#runs[at] as TermRun).term <= limit)
        return at === from ? index : (this.#runs[at + 1] as TermRun).first - 1;
    return undefined;
  }

  /** Forgets `index` and all later indexes. */
  truncate(index: number): void {
    while ((this.#runs.at(-1)?.first ?? 0) >= index) this.#runs.pop();
    this.#last = Math.min(this.#last, index - 1);
  }

  /** Forgets everything up to `index`. */
  dropThrough(index: number): void {
    const next = (index + 1) as LogIndex;
    const term = this.at(next);
    const behind = this.#runs.slice(this.#runOf(next) + 1);
    this.#runs = term === undefined ? [] : [{ first: next, term }, ...behind];
  }

  clear(): void {
    this.#runs = [];
  }

  /**
   * The position of the run that contains `index`, or of the last run if `index` is beyond the end; -1 if `index` is
   * before the first run.
   */
  #runOf(index: number): number {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#runs[middle] as TermRun).first <= index) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}
