import type { NodeId, Random } from '@seaworthy/core';

import { NO_MARKS, type CommitMarks } from './commit-marks.ts';
import {
  begin,
  descends,
  latestIncarnation,
  type IncarnationHistory,
  type Incarnation,
} from './incarnation-history.ts';
import { randomId, randomIncarnation } from './member-id.ts';
import {
  decodeRecord,
  encodeRecord,
  newRecord,
  type AppliedDigest,
  type ApplyBound,
  type MemberIdentity,
  type MemberRecord,
} from './member-record.ts';

/**
 * A small file beside the log and the snapshots, which is always replaced as a whole. `openStorage` of
 * `@seaworthy/storage-fs` provides one.
 */
export interface Note {
  read(): Promise<Uint8Array | null>;
  /** Resolves when the bytes would survive a crash. */
  write(bytes: Uint8Array): Promise<void>;
  /**
   * @internal A cheaper `write`. After a crash, the contents may revert to any version since the last `write`, so use
   * it only where that is safe.
   */
  update?(bytes: Uint8Array): Promise<void>;
}

/** Keeps the {@link MemberRecord} of a data directory. */
export class MemberRecordStore {
  /** Gives the checksum of results that each write includes. While it gives none, the stored one stays. */
  latestDigest: (() => AppliedDigest | undefined) | undefined;
  readonly #note: Note;
  #record: MemberRecord;
  #nextWrite: Promise<void> | null = null;
  /** Whether the record has an unwritten change that must never be undone. */
  #needsFullWrite = false;
  /** Whether a node was started on this directory before, but never took part in Raft. */
  readonly hasWaited: boolean;

  private constructor(note: Note, record: MemberRecord, wasStored: boolean) {
    this.hasWaited = wasStored && record.starts.count === 0;
    this.#note = note;
    this.#record = record;
  }

  /** Reads the record, or creates one that is durable before any peer can learn its id. */
  static async open(note: Note, random: Random): Promise<MemberRecordStore> {
    const stored = await note.read();
    if (stored !== null) return new MemberRecordStore(note, decodeRecord(stored), true);
    const store = new MemberRecordStore(note, newRecord(randomId(random)), false);
    await store.#save({});
    return store;
  }

  get directoryId(): string {
    return this.#record.life;
  }

  get starts(): IncarnationHistory {
    return this.#record.starts;
  }

  get memberIdentity(): MemberIdentity | null {
    return this.#record.place;
  }

  get marks(): CommitMarks {
    return this.#record.marks ?? NO_MARKS;
  }

  async saveMarks(marks: CommitMarks): Promise<void> {
    await this.#update({ marks });
  }

  get applyBound(): ApplyBound | undefined {
    return this.#record.applyBound;
  }

  /**
   * Stores the apply bound. Pass `revokes` if it replaces a bound that still looks valid. The old bound would be a
   * false promise if it reappeared after a crash, so in that case the record is written in full.
   */
  async saveApplyBound(applyBound: ApplyBound | undefined, revokes = true): Promise<void> {
    await (revokes ? this.#save({ applyBound }) : this.#update({ applyBound }));
  }

  get digest(): AppliedDigest | undefined {
    return this.#record.digest;
  }

  /** Stores the digest if it has changed. Never rejects, because an older digest is usable too. */
  async saveDigest(): Promise<void> {
    const digest = this.latestDigest?.() ?? this.digest;
    if (digest !== this.digest) await this.#update({ digest }).catch(() => undefined);
  }

  /** Binds the directory to a cluster, permanently. */
  async saveIdentity(memberIdentity: MemberIdentity): Promise<void> {
    await this.#save({ place: memberIdentity });
  }

  /** Updates fields of the member identity. */
  async amend(changes: Partial<MemberIdentity>): Promise<void> {
    const { place: memberIdentity } = this.#record;
    if (memberIdentity !== null) await this.#save({ place: { ...memberIdentity, ...changes } });
  }

  /**
   * Records a new incarnation before the node takes part in Raft. If the disk is full, the node keeps its
   * last incarnation: it must be able to restart and help to free space.
   */
  async start(random: Random): Promise<void> {
    const before = this.#record;
    try {
      await this.#save({ starts: begin(before.starts, randomIncarnation(random)) });
    } catch (error) {
      if (!isRetryable(error)) throw error;
      this.#record = before;
    }
  }

  /** Rewrites the record after damage was found. */
  async renew(): Promise<void> {
    await this.#save({});
  }

  /** The newest incarnation seen of a peer. */
  lastIncarnationOf(peer: NodeId): Incarnation | null {
    return this.#record.seen[peer] ?? null;
  }

  /** Whether a known peer has restarted since it was last seen. */
  isNewIncarnation(peer: NodeId, { count }: IncarnationHistory): boolean {
    const seen = this.#record.seen[peer];
    return seen !== undefined && count > seen.count;
  }

  /**
   * Whether a peer's history descends from the incarnation in which the peer was last seen. If so, the peer's newest
   * incarnation is recorded.
   */
  recognises(peer: NodeId, incarnations: IncarnationHistory): boolean {
    const seen = this.#record.seen[peer];
    if (seen !== undefined && !descends(incarnations, seen)) return false;
    if (seen?.count !== incarnations.count)
      // The error can be ignored: a disk that fails this write also fails the writes of the log, which stops the node.
      this.#save({ seen: { ...this.#record.seen, [peer]: latestIncarnation(incarnations) } }).catch(
        () => undefined,
      );
    return true;
  }

  #save(changes: Partial<MemberRecord>): Promise<void> {
    this.#needsFullWrite = true;
    return this.#update(changes);
  }

  /**
   * Stores changes that do not make the earlier values false, so that the cheaper write is safe. Changes that are made
   * together share one write.
   */
  async #update(changes: Partial<MemberRecord>): Promise<void> {
    this.#record = { ...this.#record, ...changes };
    this.#nextWrite ??= Promise.resolve().then(() => {
      this.#nextWrite = null;
      this.#record = { ...this.#record, digest: this.latestDigest?.() ?? this.digest };
      return this.#write(encodeRecord(this.#record));
    });
    await this.#nextWrite;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (!this.#needsFullWrite && this.#note.update !== undefined) return await this.#note.update(bytes);
    this.#needsFullWrite = false;
    try {
      await this.#note.write(bytes);
    } catch (error) {
      this.#needsFullWrite = true;
      throw error;
    }
  }
}

function isRetryable(error: unknown): boolean {
  return error instanceof Error && 'retryable' in error && error.retryable === true;
}
