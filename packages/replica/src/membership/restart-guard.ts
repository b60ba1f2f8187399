import { isDeepStrictEqual } from 'node:util';

import type { Entry, LogIndex, LogPosition, NodeInspection, RaftNode, Term } from '@seaworthy/core';

import type { LogState } from './acknowledged.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import type { ApplyBound } from './member-record.ts';

export interface RestartGuardOptions {
  readonly record: Pick<MemberRecordStore, 'applyBound' | 'saveApplyBound'>;
  /** False if the disk may lose what it has acknowledged. */
  readonly isDurable: boolean;
  /** Whether a linearizable read has succeeded since the start. */
  readonly hasRead: () => boolean;
}

/**
 * Tells when a restarted member has applied all that it had applied before. A linearizable read proves that, but needs a
 * majority. The log alone does not: its last entries may be uncommitted, and a member applies what a majority has synced
 * even before its own disk has it.
 *
 * So a member that is idle, has no leader or stops stores an {@link ApplyBound}, and {@link gate} keeps that true. The next
 * write needs no further sync for this: its own entry makes the bound void, once it is durable here.
 */
export class RestartGuard {
  readonly #options: RestartGuardOptions;
  #node: Pick<RaftNode<unknown>, 'inspect'> | null = null;
  /** The bounds that the disk may hold, until they are replaced there or void for ever. */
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

  /** A committed entry beyond which nothing was applied before this start; undefined if none is known. */
  get restored(): LogPosition | undefined {
    return this.#restored;
  }

  /** Whether the state is at least as new as any that this member has had. Once true, it stays so. */
  get isCurrent(): boolean {
    this.#isCurrent ||=
      this.#options.hasRead() || (this.#node?.inspect().applied ?? -1) >= (this.#restored?.index ?? Infinity);
    return this.#isCurrent;
  }

  /** Takes the state of the log at the start, which is undefined if the log was damaged. */
  load(log: LogState | undefined): void {
    const { record, isDurable } = this.#options;
    const bound = record.applyBound;
    if (bound === undefined || log === undefined || !isDurable) return;
    if (log.lastIndex === bound.last.index && log.lastTerm === bound.last.term) this.#restored = bound.commit;
  }

  start(node: Pick<RaftNode<unknown>, 'inspect'>): void {
    this.#node = node;
    this.recheck();
  }

  /** The node's `applyGate`. */
  gate(entries: readonly Entry[]): number | Promise<void> {
    if (this.#inForce.length === 0) return entries.length;
    const { durable = 0, commit = 0 } = this.#node?.inspect().view ?? {};
    // An uncommitted end of the log may be replaced and come back, so only a committed one is passed for ever.
    this.#inForce = this.#inForce.filter(({ last }) => durable <= last.index || commit < last.index);
    const limit = Math.min(...this.#inForce.map((bound) => bound.commit.index));
    const count = Math.min(entries.length, limit + 1 - (entries[0] as Entry).index);
    if (count > 0) return count;
    // Entries that were in the log already have been committed, and perhaps no further one will come.
    if (!this.#hasSaveFailed && this.#inForce.some((bound) => bound.commit.index < bound.last.index))
      this.update(false);
    return new Promise((resolve) => (this.#resume = resolve));
  }

  /** Call when a write of the log has become durable. */
  readonly recheck = (): void => {
    this.#resume?.();
    this.#resume = null;
  };

  /** Stores a bound if one `isWanted` and would delay no write that is under way, and otherwise removes the stored one. */
  update(isWanted: boolean): void {
    if (this.#node === null || this.#saving !== null) return;
    const node = this.#node.inspect();
    const { durable, commit, last, leader } = node.view;
    const isIdle = durable === last && (commit === last || leader === null);
    this.#save(isWanted && isIdle ? this.#boundOf(node) : undefined);
  }

  /** Stores the last bound, once the node has stopped. Never rejects. */
  async close(): Promise<void> {
    await this.#saving;
    if (this.#node !== null) this.#save(this.#boundOf(this.#node.inspect()));
    await this.#saving;
  }

  /** Undefined while an earlier process may have applied more than this one knows to be committed. */
  #boundOf(node: NodeInspection): ApplyBound | undefined {
    const { commit, last } = node.view;
    const known = this.isCurrent ? commit : this.#restored?.index;
    if (known === undefined || !this.#options.isDurable) return undefined;
    const at = (index: LogIndex): LogPosition => ({ term: node.termAt(index) as Term, index });
    return { commit: at(known > commit ? known : commit), last: at(last) };
  }

  #save(bound: ApplyBound | undefined): void {
    const { record } = this.#options;
    if (!this.#hasSaveFailed && isDeepStrictEqual(bound, record.applyBound)) return;
    const next = bound === undefined ? [] : [bound];
    if (!this.#inForce.some((each) => isDeepStrictEqual(each, bound))) this.#inForce.push(...next);
    const end = (isSaved: boolean): void => {
      if (isSaved) this.#inForce = next;
      // A full disk may have room at the next update; a failed one ends the node at the next write of its log.
      this.#hasSaveFailed = !isSaved;
      this.#saving = null;
      this.recheck();
    };
    this.#saving = record.saveApplyBound(bound).then(
      () => end(true),
      () => end(false),
    );
  }
}
