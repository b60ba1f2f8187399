import {
  logIndex,
  term,
  type Entry,
  type HardState,
  type LogPosition,
  type LostEntries,
  type StoredLog,
} from '@seaworthy/core';
import { stillLost, TermRuns } from '@seaworthy/core/internal';

import type { EntryRecord, LogRecord } from './record.ts';

/** The bounds of the log at one point in its records. Each segment's header repeats them. */
export interface LogBounds {
  readonly base: LogPosition;
  readonly last: LogPosition;
  /** The entries that were lost from the end of the log. Null if no entries were lost. */
  readonly lost: LostEntries | null;
}

/**
 * Rebuilds a log from its records, in the order in which they were written. The oldest segments may have been removed,
 * so the entries before the first replayed entry may be missing. {@link finish} accepts that only if the missing
 * entries were compacted. For entries up to a given index, only the terms are kept. Each method that takes input
 * returns null if the input is valid, and otherwise a phrase that says what is wrong.
 */
export class Replay {
  #hardState: HardState = { term: term(0), votedFor: null };
  #base: LogPosition;
  #last: LogPosition;
  /** The index of the first replayed entry. If there has been none, it is the index that is expected next. */
  #first: number;
  readonly #terms = new TermRuns();
  readonly #omitThrough: number;
  #entries: Entry[] = [];
  #configurations: Entry[] = [];
  #lost: LostEntries | null;

  constructor(bounds: LogBounds, omitThrough: number) {
    this.#base = bounds.base;
    this.#last = bounds.last;
    this.#first = bounds.last.index + 1;
    this.#lost = bounds.lost;
    this.#omitThrough = omitThrough;
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  get base(): LogPosition {
    return this.#base;
  }

  get last(): LogPosition {
    return this.#last;
  }

  get lost(): LostEntries | null {
    return this.#lost;
  }

  /** The terms of all entries after the base. */
  get terms(): TermRuns {
    return this.#terms;
  }

  /** The newest configuration entry, even if it has been compacted; null if there is none. */
  get configuration(): Entry | null {
    return this.#configurations.at(-1) ?? null;
  }

  /** The log in the form that its store returns. */
  get stored(): StoredLog {
    const through = Math.min(this.#omitThrough, this.#last.index);
    const terms = this.#terms.runs.filter(({ first }) => first <= through);
    const configurations = this.#configurations.filter(
      ({ index }) => index > this.#base.index && index <= through,
    );
    return {
      hardState: this.#hardState,
      base: this.#base,
      entries: this.#entries,
      ...(through > this.#base.index && { omitted: { through: logIndex(through), terms, configurations } }),
      ...(this.#lost !== null && { lost: this.#lost }),
    };
  }

  take(record: LogRecord): string | null {
    switch (record.type) {
      case 'entry':
        return this.#takeEntry(record);
      case 'hard-state':
        return this.#takeHardState(record.hardState);
      case 'compact':
        return this.#compact(record.position);
      case 'reset':
        this.#reset(record.position);
        return null;
      case 'mark':
        return null;
    }
  }

  /** Returns the reason why a segment whose header holds `bounds` cannot come next, or null if it can. */
  follow(bounds: LogBounds): string | null {
    const same = samePosition(bounds.base, this.#base) && samePosition(bounds.last, this.#last);
    if (!same) return 'does not continue the log where the segment before it ends';
    this.#lost = bounds.lost;
    return null;
  }

  /**
   * Call this once all records have been read. Returns the reason why the log is incomplete, or null if it is complete.
   */
  finish(): string | null {
    const needed = this.#base.index + 1;
    if (this.#last.index >= needed && this.#first > needed)
      return `holds no entries from ${needed} to ${this.#first - 1}`;
    const [first] = this.#terms.runs;
    if (first !== undefined && first.term < this.#base.term)
      return `has entry ${first.first} of term ${first.term} after a base of term ${this.#base.term}`;
    return null;
  }

  #takeEntry(record: EntryRecord): string | null {
    const { index, term: ofTerm } = record;
    if (index <= this.#base.index)
      return `holds entry ${index}, which is not beyond the base ${this.#base.index}`;
    if (index > this.#last.index + 1) return `holds entry ${index} right after entry ${this.#last.index}`;
    const follows = index === this.#last.index + 1;
    const before = follows && index > this.#first ? this.#last.term : this.#terms.at(index - 1);
    if (before !== undefined && ofTerm < before)
      return `holds entry ${index} of term ${ofTerm} after one of term ${before}`;
    if (!follows) this.#truncate(index);
    this.#terms.add(index, ofTerm);
    if (index > this.#omitThrough) this.#entries.push(record.entry());
    if (record.kind === 'configuration') this.#configurations.push(record.entry());
    this.#last = { index, term: ofTerm };
    this.#lost = stillLost(this.#lost, this.#last);
    return null;
  }

  #truncate(index: number): void {
    this.#first = Math.min(this.#first, index);
    this.#terms.truncate(index);
    this.#configurations = this.#configurations.filter((entry) => entry.index < index);
    this.#entries.length = Math.max(0, this.#entries.length - (this.#last.index - index + 1));
  }

  #takeHardState(hardState: HardState): string | null {
    if (hardState.term < this.#hardState.term)
      return `goes back from term ${this.#hardState.term} to term ${hardState.term}`;
    this.#hardState = hardState;
    return null;
  }

  #compact(through: LogPosition): string | null {
    const { index } = through;
    if (index < this.#base.index || index > this.#last.index)
      return `is compacted through ${index}, outside of ${this.#base.index} to ${this.#last.index}`;
    if (index >= this.#first) {
      const found = this.#terms.at(index);
      if (found !== through.term)
        return `is compacted through ${index} of term ${through.term}, which has term ${found}`;
      this.#entries.splice(0, this.#entries.length - (this.#last.index - index));
      this.#terms.dropThrough(index);
      this.#first = index + 1;
    }
    this.#base = through;
    return null;
  }

  #reset(base: LogPosition): void {
    this.#entries = [];
    this.#configurations = [];
    this.#terms.clear();
    this.#base = base;
    this.#last = base;
    this.#first = base.index + 1;
    this.#lost = stillLost(this.#lost, base);
  }
}

function samePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term;
}
