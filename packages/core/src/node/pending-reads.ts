import { RaftError } from '../errors.ts';
import type { LogIndex, LogPosition, NodeId, Term } from '../raft/types.ts';
import type { ReadOutcome } from './types.ts';

export type SettleRead = (outcome: ReadOutcome) => void;

interface Batch {
  readonly id: number;
  readonly settles: readonly SettleRead[];
  /**
   * The index that the state machine must have applied before the reads are served, and the term of the leader that
   * named it. It is set once leadership is confirmed.
   */
  awaited: LogPosition | null;
}

/** The pending reads. Each waits first for the leader's confirmation, and then for the state machine to catch up. */
export class PendingReads {
  #batches: Batch[] = [];

  add(id: number, settles: readonly SettleRead[]): void {
    this.#batches.push({ id, settles, awaited: null });
  }

  /** Confirms a batch in `term`, and releases the reads that can be served from a state that has applied `applied`. */
  confirmed(
    { id, index }: { readonly id: number; readonly index: LogIndex },
    term: Term,
    applied: LogIndex,
  ): void {
    const batch = this.#batches.find((candidate) => candidate.id === id);
    if (batch !== undefined) batch.awaited = { index, term };
    this.#release((awaited) => awaited.index <= applied, applied);
  }

  /**
   * Call this when everything up to `last` has been applied. A read may wait for an entry that a follower was allowed to
   * commit early, but that never commits. An entry of a later term releases that read, because it follows all entries of
   * earlier terms that will ever commit.
   */
  applied(last: LogPosition): void {
    this.#release(({ index, term }) => index <= last.index || term < last.term, last.index);
  }

  #release(isReached: (awaited: LogPosition) => boolean, applied: LogIndex): void {
    const ready = this.#batches.filter(({ awaited }) => awaited !== null && isReached(awaited));
    if (ready.length === 0) return;
    this.#batches = this.#batches.filter((batch) => !ready.includes(batch));
    for (const { settles } of ready) for (const settle of settles) settle({ ok: true, applied });
  }

  /** Refuses every batch up to `id` that is not confirmed. */
  refuse(id: number, leader: NodeId | null): void {
    this.#fail((batch) => batch.awaited === null && batch.id <= id, notLeader(leader));
  }

  /** Refuses all waiting reads. */
  refuseAll(error: RaftError): void {
    this.#fail(() => true, error);
  }

  #fail(condition: (batch: Batch) => boolean, error: RaftError): void {
    const failed = this.#batches.filter(condition);
    this.#batches = this.#batches.filter((batch) => !condition(batch));
    for (const { settles } of failed) for (const settle of settles) settle({ ok: false, error });
  }
}

export function notLeader(leader: NodeId | null): RaftError {
  const hint = leader === null ? 'no leader is known' : `the leader is ${leader}`;
  return new RaftError('not_leader', `this node is not the leader; ${hint}`, { leader });
}
