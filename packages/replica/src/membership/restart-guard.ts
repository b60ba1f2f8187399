import { isDeepStrictEqual } from 'node:util';

import type { Entry, LogIndex, LogPosition, LogStore, NodeInspection, RaftNode, Term } from '@seaworthy/core';

import type { LogState } from './acknowledged.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import type { ApplyBound } from './member-record.ts';
import type { MembershipOptions } from './types.ts';

/**
 * How many housekeeping entries may follow a bound. This is more than are written while the next bound is being stored.
 */
const HOUSEKEEPING_ENTRIES = 4;
/** The limit for reading the entries after a bound. Housekeeping entries are far smaller than this. */
const READ_BYTES = 65_536;

type GuardedNode = Pick<RaftNode<unknown>, 'inspect' | 'propose'>;

export interface RestartGuardOptions extends Pick<MembershipOptions, 'housekeeping'> {
  readonly record: Pick<MemberRecordStore, 'applyBound' | 'saveApplyBound'>;
  /** False if the disk may lose what it has acknowledged. */
  readonly isDurable: boolean;
  /** Whether a linearizable read has succeeded since the start. */
  readonly hasRead: () => boolean;
}

/**
 * Determines when a restarted member has applied everything that it had applied before the restart. A linearizable read
 * proves this, but needs a majority. The log alone does not prove it. Its last entries may be uncommitted, and a member
 * applies an entry that a majority has synced even before its own disk has the entry.
 *
 * A member therefore stores an {@link ApplyBound} when it is idle, has no leader, or stops. {@link gate} holds back
 * entries that would break the bound's promise. The next write needs no extra sync, because its own entry voids the
 * bound as soon as that entry is durable on this member.
 *
 * A cluster without clients still writes housekeeping entries. These leave the bound valid, and are applied only once
 * the next bound is stored. The disk of an idle member thus has a valid bound at every moment.
 */
export class RestartGuard {
  readonly #options: RestartGuardOptions;
  #node: GuardedNode | null = null;
  /**
   * The bounds that may be on the disk. A bound stays in this list until it has been replaced on the disk or is
   * permanently void.
   */
  #inForce: ApplyBound[];
  #restored: LogPosition | undefined;
  #isCurrent = false;
  #saving: Promise<void> | null = null;
  #hasSaveFailed = false;
  #resume: (() => void) | null = null;

  constructor(options: RestartGuardOptions) {
    const { applyBound } = options.record;
    this.#options = options;
    this.#inForce = applyBound === undefined ? [] : [applyBound];
  }

  /** A committed entry after which nothing was applied before this start, or undefined if no such entry is known. */
  get restored(): LogPosition | undefined {
    return this.#restored;
  }

  /** Whether the state is at least as new as any that this member has had. Once true, it stays so. */
  get isCurrent(): boolean {
    this.#isCurrent ||=
      this.#options.hasRead() || (this.#node?.inspect().applied ?? -1) >= (this.#restored?.index ?? Infinity);
    return this.#isCurrent;
  }

  /** Whether a further {@link update} is pointless until the node's state changes. */
  get isSettled(): boolean {
    return this.isCurrent && this.#saving === null && !this.#hasSaveFailed;
  }

  /** Checks the stored bound against the state of the log at the start. `state` is undefined if the log was damaged. */
  async load(state: LogState | undefined, log?: Pick<LogStore, 'read'>): Promise<void> {
    const { record, isDurable } = this.#options;
    const bound = record.applyBound;
    if (bound === undefined || state === undefined || !isDurable) return;
    const { last } = bound;
    const added = state.lastIndex - last.index;
    if (added === 0 && state.lastTerm === last.term) this.#restored = bound.commit;
    if (added <= 0 || state.lastIndex > endOf(bound)) return;
    // A snapshot may have replaced these entries. If they are damaged, the node finds that out itself.
    const entries = await log
      ?.read((last.index + 1) as LogIndex, state.lastIndex as LogIndex, READ_BYTES)
      .catch(() => null);
    if (entries?.length === added && entries.every(this.#isHousekeeping)) this.#restored = bound.commit;
  }

  start(node: GuardedNode): void {
    this.#node = node;
    this.recheck();
  }

  /** The node's `applyGate`. */
  gate(entries: readonly Entry[]): number | Promise<void> {
    if (this.#inForce.length === 0) return entries.length;
    const node = this.#node?.inspect();
    const { durable = 0, commit = 0 } = node?.view ?? {};
    const lastWrite = entries.findLast((entry) => entry.index <= durable && !this.#isHousekeeping(entry));
    // Uncommitted entries may be truncated, which would make the bound valid again. A log that has grown past the end
    // of a bound therefore voids the bound permanently only once that end is committed.
    const isVoid = (bound: ApplyBound): boolean =>
      (durable > endOf(bound) && commit >= endOf(bound)) || (lastWrite?.index ?? 0) > bound.last.index;
    this.#inForce = this.#inForce.filter((bound) => !isVoid(bound));
    const first = entries[0] as Entry;
    const limit = Math.min(...this.#inForce.map((bound) => bound.commit.index));
    const count = Math.min(entries.length, limit + 1 - first.index);
    if (count > 0) return count;
    // The entry is durable but has not voided the bound, and there may be no further entry to void it. The bound must
    // therefore be replaced or removed.
    if (node !== undefined && first.index <= durable && this.#saving === null && !this.#hasSaveFailed) {
      const last = Math.min(commit, durable) as LogIndex;
      this.#save(this.#isHousekeeping(first) ? this.#boundOf(node, last) : undefined);
    }
    return new Promise((resolve) => (this.#resume = resolve));
  }

  /** Call when a write of the log has become durable. */
  readonly recheck = (): void => {
    this.#resume?.();
    this.#resume = null;
  };

  /**
   * Stores a bound if one `isWanted` and storing it would delay no write in progress. Removes a bound that is void or
   * unwanted.
   */
  update(isWanted: boolean): void {
    if (this.#node === null || this.#saving !== null) return;
    const node = this.#node.inspect();
    const { durable, commit, last, leader } = node.view;
    const isIdle = durable === last && (commit === last || leader === null);
    // The entry in progress may be a housekeeping entry, which leaves the bound valid.
    const mayBeValid = this.#inForce.length > 0 && this.isCurrent && !this.#hasSaveFailed;
    if (isWanted && isIdle) this.#save(this.#boundOf(node));
    else if (!isWanted || !mayBeValid) this.#save(undefined);
  }

  /** Stores the last bound, once the node has stopped. Never rejects. */
  async close(): Promise<void> {
    await this.#saving;
    if (this.#node !== null) this.#save(this.#boundOf(this.#node.inspect()));
    await this.#saving;
  }

  readonly #isHousekeeping = ({ kind, data }: Entry): boolean =>
    kind === 'command' && this.#options.housekeeping?.includes(data) === true;

  /**
   * Returns the bound for the node's current state. Returns undefined as long as the process before the restart may
   * have applied more entries than this process knows to be committed.
   */
  #boundOf(node: NodeInspection, last: LogIndex = node.view.last): ApplyBound | undefined {
    const commit = Math.min(node.view.commit, last) as LogIndex;
    const known = this.isCurrent ? commit : this.#restored?.index;
    if (known === undefined || !this.#options.isDurable) return undefined;
    const at = (index: LogIndex): LogPosition => ({ term: node.termAt(index) as Term, index });
    const bound = { commit: at(known > commit ? known : commit), last: at(last) };
    // A bound may cover housekeeping entries only if the disk is able to store the next bound.
    if (this.#options.housekeeping === undefined || this.#hasSaveFailed) return bound;
    return { ...bound, housekeeping: HOUSEKEEPING_ENTRIES };
  }

  /**
   * Makes the bounds void by appending entries to the log. The log's space is preallocated, so applying continues even
   * if the disk is too full to write the record.
   */
  #voidThroughLog(): void {
    const { housekeeping } = this.#options;
    if (this.#node === null || housekeeping === undefined) return;
    const end = Math.max(...this.#inForce.map(endOf));
    // If a proposal is refused, this is tried again after the next failed save.
    for (let { last } = this.#node.inspect().view; last <= end; last++)
      this.#node.propose(housekeeping.noOp, () => undefined);
  }

  #save(bound: ApplyBound | undefined): void {
    const { record } = this.#options;
    if (!this.#hasSaveFailed && isDeepStrictEqual(bound, record.applyBound)) return;
    const revokes = this.#inForce.length > 0;
    const next = bound === undefined ? [] : [bound];
    if (!this.#inForce.some((each) => isDeepStrictEqual(each, bound))) this.#inForce.push(...next);
    const end = (isSaved: boolean): void => {
      if (isSaved) this.#inForce = next;
      // If the disk is full, it may have space again at the next update. If it is broken, the next write to the log
      // stops the node.
      this.#hasSaveFailed = !isSaved;
      this.#saving = null;
      if (!isSaved && this.#resume !== null) this.#voidThroughLog();
      this.recheck();
    };
    this.#saving = record.saveApplyBound(bound, revokes).then(
      () => end(true),
      () => end(false),
    );
  }
}

/** The highest index at which the log can end while the bound still holds. */
function endOf({ last, housekeeping = 0 }: ApplyBound): number {
  return last.index + housekeeping;
}
