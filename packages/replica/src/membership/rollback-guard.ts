import { isDeepStrictEqual } from 'node:util';

import type { Cancel, Clock, LogPosition, NodeId, NodeInspection, RaftNode } from '@seaworthy/core';

import type { Remedies } from '../util/remedies.ts';
import { advance, isBefore, markOf, replacedAt, type CommitMarks } from './commit-marks.ts';
import { MembershipError } from './errors.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import { outdated } from './stale-data-check.ts';

export interface RollbackGuardOptions {
  readonly record: MemberRecordStore;
  readonly clock: Clock;
  readonly remedies: Remedies;
  /**
   * The last entry of this node's log. Undefined if entries may be missing for another reason than a rollback, such as
   * damage or unsynced writes.
   */
  readonly endOfLog: () => LogPosition | undefined;
  /** Sends the marks to a member. */
  readonly send: (member: NodeId, marks: CommitMarks) => Promise<unknown>;
  /** Called in each period, so that other changes to the record can be stored in the same write as the marks. */
  readonly onPeriod?: () => void;
  /** Returns false while `onPeriod` has work left. Periods then continue even if the node does not change. */
  readonly isSettled?: () => boolean;
}

/** A change of the marks is stored and sent within this time. */
const PERIOD_MS = 1_000;
/** A node reports its progress up to this long after the change. */
const PROGRESS_DELAY_MS = 200;

/**
 * Rollback detection that works across restarts and elections. Every member stores its {@link CommitMarks} and sends
 * them in each handshake, and the leader sends its marks to the members while entries are being committed. A node
 * compares the marks that it receives with its own log. That log only grows, so a delayed message cannot cause a false
 * alarm. The node stops if it lacks entries that it once stored, or if it has committed entries that the others have
 * replaced.
 */
export class RollbackGuard {
  readonly #options: RollbackGuardOptions;
  #node: Pick<RaftNode<unknown>, 'inspect'> | null = null;
  /** Null before the start and after the stop. */
  #unsubscribe: Cancel | null = null;
  /** Null while nothing is left to store or to send. */
  #cancel: Cancel | null = null;
  #marks: CommitMarks;
  #saved: CommitMarks;
  #isSaving = false;
  /** The marks that this leader last sent to each member, or `sending` while a message is on its way. */
  readonly #sent = new Map<NodeId, CommitMarks | 'sending'>();
  /** The last committed entry that each peer has reported. */
  readonly #committedOn = new Map<NodeId, LogPosition>();

  constructor(options: RollbackGuardOptions) {
    this.#options = options;
    this.#marks = this.#saved = options.record.marks;
  }

  get marks(): CommitMarks {
    return this.#advance();
  }

  /**
   * The members that have committed entries which were replaced in this node's log. Each member is mapped to the first
   * such index.
   */
  get conflicts(): ReadonlyMap<NodeId, number> {
    const { terms } = this.marks;
    const { voters = [], learners = [] } = this.#node?.inspect().view.configuration ?? {};
    const found = [...voters, ...learners].flatMap((member) => {
      const committed = this.#committedOn.get(member);
      const replaced = committed && replacedAt(committed, terms);
      return replaced === undefined ? [] : [[member, replaced.index] as const];
    });
    return new Map(found);
  }

  start(node: Pick<RaftNode<unknown>, 'inspect' | 'subscribe'>): void {
    this.#node = node;
    this.#unsubscribe = node.subscribe(() => this.#schedule(PERIOD_MS - PROGRESS_DELAY_MS));
    this.#schedule();
  }

  /** Begins a period, unless one is running. */
  #schedule(delayMs: number = PERIOD_MS): void {
    const node = this.#node;
    if (node === null || this.#unsubscribe === null) return;
    this.#cancel ??= this.#options.clock.schedule(delayMs, () => this.#endPeriod(node.inspect()));
  }

  #endPeriod(node: NodeInspection): void {
    const { record, onPeriod, isSettled } = this.#options;
    this.#cancel = null;
    onPeriod?.();
    // The digest depends on the applied entries, so it may still change after the marks have stopped changing.
    if (!this.#isSaving) void Promise.all([this.save(), record.saveDigest()]);
    this.#distribute(node);
    // Keep polling, because no event reports that a write has finished or failed.
    const { durable, last, commit } = node.view;
    if (this.#isSaving || durable < last || node.applied < commit || isSettled?.() === false)
      this.#schedule();
  }

  /** Call before the log is compacted: only the log shows where a term began. */
  update(): void {
    this.#advance();
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = null;
    this.#cancel?.();
    void this.save();
  }

  /** Checks and merges the marks of a peer of the same cluster. Returns the reason if this node must stop. */
  check(peer: NodeId, theirs: CommitMarks): MembershipError | null {
    const { record, endOfLog, remedies } = this.#options;
    const last = endOfLog();
    const id = record.memberIdentity?.id;
    if (id !== undefined && last !== undefined && isBefore(last, markOf(theirs.stored, id)))
      return outdated(peer, remedies);
    this.#committedOn.set(peer, theirs.committed);
    const { committed } = this.#advance(theirs.stored);
    if (this.#marks !== this.#saved) this.#schedule();
    return replacedAt(committed, theirs.terms) === undefined ? null : historyConflict(peer, remedies);
  }

  #advance(reported?: CommitMarks['stored']): CommitMarks {
    if (this.#node === null) return this.#marks;
    const next = advance(this.#marks, this.#node.inspect(), reported);
    if (!isDeepStrictEqual(next, this.#marks)) this.#marks = next;
    return this.#marks;
  }

  /** Stores the marks if they have changed. Never rejects. */
  async save(): Promise<void> {
    const { marks } = this;
    if (marks === this.#saved) return;
    this.#isSaving = true;
    try {
      await this.#options.record.saveMarks(marks);
      this.#saved = marks;
    } catch {
      // If the disk is full, it may have space again in the next period. If it is broken, the next write to the log
      // stops the node.
    } finally {
      this.#isSaving = false;
    }
  }

  #distribute({ view }: NodeInspection): void {
    const { marks } = this;
    if (view.role !== 'leader') this.#sent.clear();
    for (const { id, recentlyActive } of view.peers) {
      const sent = this.#sent.get(id);
      if (!recentlyActive || sent === marks || sent === 'sending') continue;
      this.#sent.set(id, 'sending');
      void this.#options
        .send(id, marks)
        .then(
          () => this.#sent.set(id, marks),
          () => this.#sent.delete(id),
        )
        .then(() => {
          if (this.#sent.get(id) !== this.#marks) this.#schedule();
        });
    }
  }
}

/** The error with which a node stops when `peer` has replaced entries that the node has committed. */
export function historyConflict(peer: string, remedies: Remedies): MembershipError {
  return new MembershipError(
    'history_conflict',
    `this node has committed entries that ${peer} lacks and has replaced: a member voted with a disk that was rolled back. ` +
      'This directory may be the only one with these acknowledged writes, so keep a copy of it. ' +
      `To keep them and give up what the others have written since, ${remedies.keepHistory}. ` +
      'To give them up instead, start this node with an empty directory',
  );
}
