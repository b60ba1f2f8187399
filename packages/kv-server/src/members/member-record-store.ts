import type { NodeId, Random } from '@seaworthy/core';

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
  type MemberRecord,
  type MemberIdentity,
} from './member-record.ts';

/** A small record beside log and snapshots, replaced as a whole; `openStorage` of `@seaworthy/storage-fs` has one. */
export interface Note {
  read(): Promise<Uint8Array | null>;
  /** Resolves when the bytes would survive a crash. */
  write(bytes: Uint8Array): Promise<void>;
}

/** Keeps the {@link MemberRecord} of a data directory. */
export class MemberRecordStore {
  readonly #note: Note;
  #record: MemberRecord;
  /** Whether the node was started on this directory before, and never took part. */
  readonly hasWaited: boolean;

  private constructor(note: Note, record: MemberRecord, wasStored: boolean) {
    this.hasWaited = wasStored && record.starts.count === 0;
    this.#note = note;
    this.#record = record;
  }

  /** Reads the record, or makes one that is durable before anybody can hear of it. */
  static async open(note: Note, random: Random): Promise<MemberRecordStore> {
    const stored = await note.read();
    if (stored !== null) return new MemberRecordStore(note, decodeRecord(stored), true);
    const keeper = new MemberRecordStore(note, newRecord(randomId(random)), false);
    await keeper.#save({});
    return keeper;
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

  /** Takes a place in a cluster, for good. */
  async saveIdentity(memberIdentity: MemberIdentity): Promise<void> {
    await this.#save({ place: memberIdentity });
  }

  /** Changes what is known of the place. */
  async amend(changes: Partial<MemberIdentity>): Promise<void> {
    const { place: memberIdentity } = this.#record;
    if (memberIdentity !== null) await this.#save({ place: { ...memberIdentity, ...changes } });
  }

  /**
   * Notes that the node begins to take part, before it does. Where a full disk has no room for that, it does so under its last
   * start: it must be able to come back, and help to make room.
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

  /** Writes the record once more, in the place of one that was found damaged. */
  async renew(): Promise<void> {
    await this.#save({});
  }

  /** The newest start that was seen of a member. */
  lastIncarnationOf(peer: NodeId): Incarnation | null {
    return this.#record.seen[peer] ?? null;
  }

  /** Whether this is a start of a member that was not seen before, though an earlier one was. */
  isNewIncarnation(peer: NodeId, { count }: IncarnationHistory): boolean {
    const seen = this.#record.seen[peer];
    return seen !== undefined && count > seen.count;
  }

  /** Whether a member that shows this lineage has what it had when it was last seen. If so, remembers the sight. */
  recognises(peer: NodeId, incarnations: IncarnationHistory): boolean {
    const seen = this.#record.seen[peer];
    if (seen !== undefined && !descends(incarnations, seen)) return false;
    if (seen?.count !== incarnations.count)
      // A disk that fails this write fails those of the log, too, and that ends the node.
      this.#save({ seen: { ...this.#record.seen, [peer]: latestIncarnation(incarnations) } }).catch(
        () => undefined,
      );
    return true;
  }

  async #save(changes: Partial<MemberRecord>): Promise<void> {
    this.#record = { ...this.#record, ...changes };
    await this.#note.write(encodeRecord(this.#record));
  }
}

function isRetryable(error: unknown): boolean {
  return error instanceof Error && 'retryable' in error && error.retryable === true;
}
