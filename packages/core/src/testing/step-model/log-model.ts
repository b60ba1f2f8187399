import type { Effect, PersistEffect } from '../../raft/effect.ts';
import type { Entry, LogIndex, LogPosition, Term } from '../../raft/types.ts';
import { logIndex, term } from '../../raft/types.ts';
import type { RaftView } from '../../raft/view.ts';
import { allow, received, type Step } from './step.ts';

interface Write {
  readonly sequence: number;
  /** The index of the first entry in the write, or Infinity if the write has no entries. */
  readonly first: number;
  /** The last index of the log once this write is durable. */
  last: number;
  readonly hasHardState: boolean;
}

/**
 * The log of a node, reconstructed from its effects. The model checks which entries the node may append, truncate and
 * compact, and tracks which entries are durable.
 */
export class LogModel {
  #base: LogPosition;
  #terms: number[];
  #durable: number;
  /** The writes that are not durable yet, in order. */
  #writes: Write[] = [];

  constructor({ firstStored, last }: RaftView, termAt: (index: LogIndex) => Term | undefined) {
    const index = logIndex(firstStored - 1);
    this.#base = { index, term: termAt(index) ?? term(0) };
    this.#terms = Array.from(
      { length: last - index },
      (_, offset) => termAt(logIndex(firstStored + offset)) ?? NaN,
    );
    this.#durable = last;
  }

  get last(): LogPosition {
    const index = logIndex(this.#base.index + this.#terms.length);
    return { index, term: term(this.termAt(index) ?? 0) };
  }

  get durable(): number {
    return this.#durable;
  }

  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.#terms[index - this.#base.index - 1];
  }

  holds({ index, term: wanted }: LogPosition): boolean {
    return this.termAt(index) === wanted;
  }

  /** Whether all entries up to `index` will be durable once the writes up to `sequence` have completed. */
  outlives(index: number, sequence: number): boolean {
    return this.#writes.every((write) => write.first > index || write.sequence <= sequence);
  }

  /** Whether the newest term and vote will be durable once the writes up to `sequence` have completed. */
  remembersVote(sequence: number): boolean {
    return this.#writes.every((write) => !write.hasHardState || write.sequence <= sequence);
  }

  look(step: Step): void {
    const { input, effects, after } = step;
    if (input.type === 'persisted') this.#acknowledge(input.sequence);
    for (const effect of effects) {
      if (effect.type === 'truncated') this.#truncate(step, effect);
      else if (effect.type === 'install') this.#install(step, effect);
    }
    for (const effect of effects) if (effect.type === 'persist') this.#append(step, effect);
    for (const effect of effects) if (effect.type === 'compact') this.#compact(step, effect.through);
    allow(
      after.last === this.last.index && after.firstStored === this.#base.index + 1,
      step,
      () =>
        `has a log from ${after.firstStored} to ${after.last}, which its effects make one from ${this.#base.index + 1} to ${this.last.index}`,
    );
    allow(after.durable <= this.#durable, step, () => {
      return `takes its log for durable up to ${after.durable}, which is so up to ${this.#durable}`;
    });
  }

  #acknowledge(sequence: number): void {
    while (this.#writes[0] !== undefined && this.#writes[0].sequence <= sequence)
      this.#durable = Math.max(this.#durable, (this.#writes.shift() as Write).last);
  }

  /** A node may truncate only uncommitted entries that conflict with the leader's log (Raft §5.3). */
  #truncate(step: Step, { from }: Effect & { readonly type: 'truncated' }): void {
    const own = this.termAt(from);
    const theirs = received(step, 'append-request')?.entries.find(({ index }) => index === from);
    allow(
      from > step.before.commit && own !== undefined && theirs !== undefined && theirs.term !== own,
      step,
      () =>
        `removes ${own}/${from}, committed up to ${step.before.commit}, for ${theirs?.term ?? 'nothing'}/${from}`,
    );
    this.#terms.length = from - this.#base.index - 1;
    this.#durable = Math.min(this.#durable, from - 1);
    for (const write of this.#writes) write.last = Math.min(write.last, from - 1);
  }

  /** A snapshot replaces a log that lacks the entries that the snapshot covers (Raft §7). */
  #install(step: Step, { sequence, meta }: Effect & { readonly type: 'install' }): void {
    allow(
      step.input.type === 'snapshot-received' &&
        step.before.role !== 'leader' &&
        meta.index > step.before.commit,
      step,
      () => `replaces its log, committed up to ${step.before.commit}, by a snapshot at ${meta.index}`,
    );
    this.#base = { index: meta.index, term: meta.term };
    this.#terms = [];
    this.#durable = 0;
    this.#writes = this.#writes.map((write) => ({ ...write, last: 0 }));
    this.#writes.push({ sequence, first: 0, last: meta.index, hasHardState: false });
  }

  #append(step: Step, { sequence, hardState, entries }: PersistEffect): void {
    const [first] = entries;
    if (first !== undefined) {
      for (const entry of entries) this.#take(step, entry);
    }
    const last = this.last.index;
    this.#writes.push({
      sequence,
      first: first?.index ?? Number.POSITIVE_INFINITY,
      last,
      hasHardState: hardState !== null,
    });
  }

  #take(step: Step, entry: Entry): void {
    const { index, term: own } = entry;
    const { last } = this;
    allow(
      index === last.index + 1 && own >= last.term && own <= step.after.term && mayTake(step, entry, this),
      step,
      () => `puts ${own}/${index} behind ${last.term}/${last.index}`,
    );
    this.#terms.push(own);
  }

  /** A node may compact only entries that a snapshot covers. */
  #compact(step: Step, through: LogPosition): void {
    const { snapshot } = step.after;
    allow(
      through.index <= snapshot && this.holds(through),
      step,
      () => `forgets its log through ${through.term}/${through.index}, with a snapshot at ${snapshot}`,
    );
    this.#terms = this.#terms.slice(through.index - this.#base.index);
    this.#base = through;
  }
}

/**
 * Whether a node may append an entry. A leader creates entries of its own term. Other nodes copy entries from the
 * leader, or recover entries that were lost to disk damage.
 */
function mayTake(step: Step, { index, term: own }: Entry, log: LogModel): boolean {
  const { before, after } = step;
  const led = before.role === 'leader' && before.term === after.term;
  if (led || after.role === 'leader') return own === after.term;
  const request = received(step, 'append-request');
  if (request === null) return before.lost !== null;
  const { previous, entries } = request;
  return log.holds(previous) && entries[index - previous.index - 1]?.term === own;
}
