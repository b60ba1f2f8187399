import type { Entry, HardState, LogPosition, LogWrite, StoredLog } from '@seaworthy/core';

import { assertContract } from './properties.ts';

/**
 * What faults have done to a disk, as seen at one start of the node.
 * - `reported`: the store found damage in its log.
 * - `detectable`: the store found no damage, and its watermark would have revealed any loss.
 * - `unknown`: the store found no damage, but may have lost its last write.
 */
export type Damage = 'none' | 'reported' | 'detectable' | 'unknown';

/** One change to a log, which becomes durable atomically. */
type Change =
  | { readonly type: 'hard-state'; readonly hardState: HardState }
  | { readonly type: 'entry'; readonly entry: Entry }
  | { readonly type: 'compact' | 'reset'; readonly position: LogPosition };

/** What a log store holds, without the data of the entries. */
interface Outline {
  readonly hardState: HardState;
  readonly base: LogPosition;
  readonly last: LogPosition;
}

/**
 * Whether a log that ends at `one` is at least as up to date as a log that ends at `other`. This is Raft's election
 * restriction.
 */
export function reaches(one: LogPosition, other: LogPosition): boolean {
  return one.term > other.term || (one.term === other.term && one.index >= other.index);
}

export function describePosition({ term, index }: LogPosition): string {
  return `${term}/${index}`;
}

/**
 * Observes the calls to the log store on one disk, across restarts. Raft's safety properties cover only what a store
 * does to committed entries. This check also catches an entry that reappears after it was truncated, and an entry whose
 * data has changed.
 */
export class LogStoreCheck {
  readonly #host: string;
  /** The state that the store has acknowledged; null before the first load. */
  #durable: Outline | null = null;
  /** The calls that were not acknowledged, in order. */
  #pending: (readonly Change[])[] = [];
  /** Every entry that the store was given, by its position. */
  readonly #entries = new Map<string, Entry>();
  /** For each of those entries, the term of the preceding entry. */
  readonly #parents = new Map<string, number>();
  #newest: number[] = [];
  #owed: LogPosition | null = null;

  constructor(host: string) {
    this.#host = host;
  }

  /** Where the log ended before damage shortened it. Null once the log has grown back to that point. */
  get owed(): LogPosition | null {
    return this.#owed;
  }

  /**
   * `append`, `compact` and `reset` each return a function, which must be called when the store acknowledges the call.
   */
  append({ hardState, entries }: LogWrite): () => void {
    for (const entry of entries) this.#remember(entry);
    const changes = entries.map((entry): Change => ({ type: 'entry', entry }));
    return this.#call(hardState === null ? changes : [{ type: 'hard-state', hardState }, ...changes]);
  }

  compact(position: LogPosition): () => void {
    return this.#call([{ type: 'compact', position }]);
  }

  reset(position: LogPosition): () => void {
    this.#newest[position.index] = position.term;
    return this.#call([{ type: 'reset', position }]);
  }

  /** Checks the consecutive entries that the store has returned, starting at index `from`. */
  read(from: number, entries: readonly Entry[]): void {
    for (const [offset, entry] of entries.entries()) {
      const name = describePosition(entry);
      const given = this.#entries.get(name) ?? entry;
      const before = entries[offset - 1]?.term;
      const follows = before === undefined || before === (this.#parents.get(name) ?? before);
      assertContract(
        entry.index === from + offset &&
          follows &&
          entry.kind === given.kind &&
          Buffer.compare(entry.data, given.data) === 0,
        'log-kept',
        () =>
          `the log store of ${this.#host} returns an entry ${name} at ${from + offset} that it was not given`,
      );
    }
  }

  loaded(stored: StoredLog, damage: Damage): void {
    const { hardState, base, omitted, entries, salvaged = [] } = stored;
    const omittedEnd = omitted && { index: omitted.through, term: omitted.terms.at(-1)?.term ?? base.term };
    const found = { hardState, base, last: entries.at(-1) ?? omittedEnd ?? base };
    this.read((omittedEnd ?? base).index + 1, entries);
    for (const entry of salvaged) this.read(entry.index, [entry]);
    const possible = this.#possible();
    if (possible.length > 0 && damage === 'none') this.#assertKept(found, possible);
    // An earlier process may have repaired the log and then ended before it finished loading. In that case no damage is
    // reported now, but the loss is still recorded.
    const isRepaired = damage === 'reported' || (stored.lost !== undefined && !possible.some(matches(found)));
    // The watermark lags behind the log while calls are pending.
    const isDetectable = damage === 'detectable' && this.#pending.length === 0;
    if (possible.length > 0 && isRepaired) this.#noteLoss(stored, possible);
    else if (isDetectable && this.#durable !== null) this.#owe(this.#durable.last);
    this.#pending = [];
    this.#newest = [];
    this.#newest[found.last.index] = found.last.term;
    for (const { index, term } of entries) this.#newest[index] = term;
    this.#become(found);
  }

  #remember(entry: Entry): void {
    const name = describePosition(entry);
    const parent = this.#newest[entry.index - 1];
    this.#entries.set(name, entry);
    if (parent !== undefined) this.#parents.set(name, parent);
    this.#newest[entry.index] = entry.term;
  }

  #call(changes: readonly Change[]): () => void {
    const pending = this.#pending;
    pending.push(changes);
    return () => {
      // The process that made the call has ended, and another has loaded the log.
      if (pending !== this.#pending || this.#durable === null) return;
      assertContract(
        pending.shift() === changes,
        'log-kept',
        () => `the log store of ${this.#host} acknowledges a call before an earlier one`,
      );
      this.#become(changes.reduce(changed, this.#durable));
    };
  }

  #become(durable: Outline): void {
    this.#durable = durable;
    if (this.#owed !== null && reaches(durable.last, this.#owed)) this.#owed = null;
  }

  /**
   * The states that a crash may leave behind: the acknowledged state, plus any prefix of the unacknowledged changes.
   */
  #possible(): readonly Outline[] {
    if (this.#durable === null) return [];
    const outlines = [this.#durable];
    for (const change of this.#pending.flat()) outlines.push(changed(outlines.at(-1) as Outline, change));
    return outlines;
  }

  #assertKept(found: Outline, possible: readonly Outline[]): void {
    assertContract(
      possible.some(matches(found)),
      'log-kept',
      () =>
        `the log store of ${this.#host} loads ${describe(found)}, and had acknowledged ${describe(possible[0] as Outline)}`,
    );
  }

  #owe(last: LogPosition): void {
    if (this.#owed === null || reaches(last, this.#owed)) this.#owed = last;
  }

  #noteLoss({ hardState, lost }: StoredLog, possible: readonly Outline[]): void {
    const acknowledged = possible[0] as Outline;
    const least = possible
      .map(({ last }) => last)
      .reduce((one, other) => (reaches(one, other) ? other : one));
    this.#owe(least);
    // After a loss, the node must move to a higher term. In its old term it could vote a second time, and its leader
    // would still rely on the entries that it had acknowledged.
    assertContract(
      hardState.term > acknowledged.hardState.term &&
        (lost === undefined || (lost.term >= least.term && reaches(lost.last ?? least, least))),
      'loss-known',
      () =>
        `the log store of ${this.#host} had acknowledged ${describe(acknowledged)}, and after damage loads term ${hardState.term} and reports the loss ${JSON.stringify(lost)}`,
    );
  }
}

/**
 * Returns a test of whether `found` matches an outline. `found` may have a lower base, because a store may keep entries
 * that it was allowed to discard.
 */
function matches(found: Outline): (outline: Outline) => boolean {
  return ({ hardState, base, last }) =>
    hardState.term === found.hardState.term &&
    hardState.votedFor === found.hardState.votedFor &&
    base.index >= found.base.index &&
    describePosition(last) === describePosition(found.last);
}

function changed(outline: Outline, change: Change): Outline {
  switch (change.type) {
    case 'hard-state':
      return { ...outline, hardState: change.hardState };
    case 'entry':
      return { ...outline, last: change.entry };
    case 'compact':
      return change.position.index > outline.base.index ? { ...outline, base: change.position } : outline;
    case 'reset':
      return { ...outline, base: change.position, last: change.position };
  }
}

function describe({ hardState: { term, votedFor }, base, last }: Outline): string {
  const log = `a log from ${describePosition(base)} to ${describePosition(last)}`;
  return `${log} with a vote for ${votedFor ?? 'nobody'} in term ${term}`;
}
