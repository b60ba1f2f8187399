// This folder holds the keys, their values and their recent history in memory. Millions of keys must not lengthen
// garbage collection pauses, so they live in a few large buffers, and maintenance runs in small steps.
//
// A revision is the number of a transaction that changed the store. A record is one version of a key, and a deletion
// leaves a record called a tombstone. Records are appended to pages, which are those large buffers, and each record
// links to the key's previous record. The journal lists the changes in order, for watches and snapshots. Compacting the
// history makes old revisions unreadable. Reclaiming frees their memory later.
//
// Three invariants hold. The bytes of a record's key and value never change, so readers and snapshots need no copy. A
// transaction changes each key at most once, at one revision, and is undone completely if it fails. Everything that
// decides a command's result, such as the quota on the store's size or the oldest readable revision, is the same on
// every replica. Only the layout of memory and the time of reclaiming may differ between replicas.
//
// Read the files in this order:
//
// 1. This file applies puts and deletions, rolls transactions back, and refuses writes beyond the quota. `overhead.ts`
//    defines what a key or lease counts against the quota besides its own bytes.
// 2. `record-page.ts` lays out a record. `record-pages.ts` moves live records out of sparse pages, and captures pages
//    for a snapshot. `version-index.ts` finds a key's version at a past revision. `page-memory.ts` returns freed pages
//    to the operating system. `record-list.ts` keeps records alive for a long answer.
// 3. `key-directory.ts` combines two indexes. `key-index.ts` finds single keys by hash, and `key-hash.ts` keeps clients
//    from choosing keys that collide. `key-order.ts` lists and counts ranges, and skips tombstones quickly. It is built
//    when first needed, by `sort-in-pieces.ts`, without blocking the event loop.
// 4. `journal.ts` stores the changes. `journal-index.ts` lets a watch that is catching up find the changes of its own
//    range without scanning all others.
// 5. `history-marks.ts` decides which revisions to compact by age, and `history-limit.ts` by size. `compaction.ts`
//    settles the boundary case of a compaction to revision N: whether a watch can still start at N. `reclaim.ts` frees
//    compacted records fast enough to keep up with writes. `watch-hold.ts` delays that, within a limit, for a slow
//    watch.
// 6. Two files keep a new cluster from reusing the old one's revisions. The command `recover` builds a cluster from one
//    node's data, whose last changes may never have been committed. `renumber.ts` gives those keys new revisions. After
//    a restore from etcd, `revision-gap.ts` treats the revisions between etcd's snapshot and the new cluster as
//    compacted.

import type { Comparison, ItemList, KeyItem, KeyState } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import { lengthOf, sameBytes } from '../bytes.ts';
import type { ChangeOutcome } from './change-outcome.ts';
import type { HashSecret } from './key-hash.ts';
import { JournalIndex } from './journal-index.ts';
import { Journal } from './journal.ts';
import { KeyDirectory } from './key-directory.ts';
import type { KeyNumber } from './key-index.ts';
import { NO_LEASES, type LeasedKeys } from './leased-keys.ts';
import { CHANGE_OVERHEAD_BYTES, KEY_OVERHEAD_BYTES, keyOverhead } from './overhead.ts';
import { changesToForget, compactSome, releaseOldest } from './reclaim.ts';
import type { RecordList } from './record-list.ts';
import { bornAt, deletedAt, MAX_VERSION, type KeyHistory, type KeyRecord } from './record-page.ts';
import { offsetOf, RecordPages, type CapturedRecords, type RecordLocation } from './record-pages.ts';
import type { RevisionGap } from './revision-gap.ts';
import { VersionIndex } from './version-index.ts';
import { isHeld, NO_WATCH_HOLD, type WatchHold } from './watch-hold.ts';

/**
 * A multi-version (MVCC) store with etcd's data model. Every single change, and every transaction with several changes,
 * raises the store's revision by one. Each key records the revision that created it, the revision that last changed it,
 * and a version number that counts its changes. Old versions can be read until they are compacted. A returned value is
 * a view of memory that is never modified.
 */
export class KeyValueStore {
  #revision: number;
  /** The store keeps the keys as they were at this revision, and all later changes. */
  #since: number;
  /** Reads at earlier revisions are refused, but the changes of this revision itself are kept. See {@link compact}. */
  #compacted = 0;
  /** Records that are needed only for earlier revisions than this one have been freed, or are being freed. */
  #forgotten: number;
  /** No watch may continue across this revision: see {@link skipTo}. */
  #skippedTo = 0;
  #keepsHistory = false;
  #size = 0;
  #liveBytes = 0;
  /** Bytes of the keys and values that the revision in progress has written. */
  #writtenBytes = 0;
  /** The undo log of the open transaction; null outside one. */
  #undo: (() => void)[] | null = null;
  readonly #records: RecordPages;
  /** The keys that exist, and the deleted keys whose tombstones are still in the history. */
  readonly keys: KeyDirectory;
  readonly #journal = new Journal();
  /** @internal */
  readonly journalIndex: JournalIndex;
  readonly #versions: VersionIndex;
  readonly #leases: LeasedKeys;
  /** The limit for the bytes of keys and values; 0 means no limit. */
  quotaBytes = 0;
  /** Whether the quota also counts the overhead of keys and leases. */
  quotaCountsOverhead = false;
  /**
   * The history from this revision on stays in memory even after it is compacted, because a reader on this replica
   * needs it.
   */
  heldFrom = Infinity;
  watchHold: WatchHold = NO_WATCH_HOLD;
  gap: RevisionGap | undefined;
  /**
   * If the quota refused the most recent change that added data, this is the number of bytes that the change needed.
   * Otherwise it is 0. It is used only for the status, and is not part of the replicated state.
   */
  #lackingBytes = 0;

  /** `secret` is local to the process; no observable result depends on it. */
  constructor(
    secret: HashSecret,
    revision = 0,
    records: RecordPages = new RecordPages(),
    leases: LeasedKeys = NO_LEASES,
  ) {
    this.#revision = revision;
    this.#since = revision;
    this.#forgotten = revision;
    this.#records = records;
    this.#leases = leases;
    this.keys = new KeyDirectory(secret, records);
    this.journalIndex = new JournalIndex(this.#journal, records);
    this.#versions = new VersionIndex(records);
  }

  /** The number of changes so far. */
  get revision(): number {
    return this.#revision;
  }

  /** The oldest revision that can still be read. */
  get since(): number {
    return Math.max(this.changesAfter, this.#compacted);
  }

  /** The changes of all revisions after this one can still be watched. */
  get changesAfter(): number {
    return this.#keepsHistory ? this.#since : this.#revision;
  }

  /** Whether the keys as they were at `revision` are still in memory. The result may differ between replicas. */
  holds(revision: number): boolean {
    return revision >= this.#forgotten;
  }

  /**
   * Whether all changes from `revision` on are still in memory, even if they are compacted. The result may differ
   * between replicas.
   */
  keepsChangesFrom(revision: number): boolean {
    return revision > (this.#keepsHistory ? Math.max(this.#forgotten, this.#skippedTo) : this.#revision);
  }

  /** The number of keys. */
  get size(): number {
    return this.#size;
  }

  /** Bytes of all keys and their values. */
  get liveBytes(): number {
    return this.#liveBytes;
  }

  setQuota(bytes = 0, countsOverhead = false): void {
    this.quotaBytes = bytes;
    this.quotaCountsOverhead = countsOverhead;
  }

  /** The bytes that count against the quota. */
  get quotaUsedBytes(): number {
    return this.quotaCountsOverhead ? this.bytesWithOverhead : this.#liveBytes;
  }

  /** The bytes of all keys, values and leases, with their overhead. */
  get bytesWithOverhead(): number {
    return this.#liveBytes + this.#size * KEY_OVERHEAD_BYTES + this.#leases.overheadBytes;
  }

  /** Whether the quota refuses a change that adds `bytes` of keys and values, plus `overhead`. */
  exceedsQuota(bytes: number, overhead: number): boolean {
    const more = this.quotaCountsOverhead ? bytes + overhead : bytes;
    if (more <= 0 || this.quotaBytes === 0) return false;
    const exceeds = this.quotaUsedBytes + more > this.quotaBytes;
    this.#lackingBytes = exceeds ? more : 0;
    return exceeds;
  }

  /** Whether the quota is exhausted, so that changes which add data are refused. */
  get isFull(): boolean {
    return this.quotaBytes > 0 && this.quotaUsedBytes + Math.max(1, this.#lackingBytes) > this.quotaBytes;
  }

  /** The size of the history in bytes. It is the same on all replicas. */
  get historyBytes(): number {
    return this.#journal.cost;
  }

  get keepsHistory(): boolean {
    return this.#keepsHistory;
  }

  /** Bytes of memory that the records, the indexes and the journal take. */
  get heldBytes(): number {
    return this.#records.heldBytes + this.keys.heldBytes + this.#journal.heldBytes;
  }

  /** The location of a key's current record, or null if the key does not exist. */
  currentLocationOf(key: Uint8Array): RecordLocation | null {
    const number = this.keys.find(this.keys.hashOf(key), key);
    if (number === undefined) return null;
    const location = this.keys.locationOf(number);
    return this.#records.deletedAt(location) === Infinity ? location : null;
  }

  /** The lease of a record; 0 for none. */
  leaseAt(location: RecordLocation): number {
    return this.#records.pageAt(location).leaseAt(offsetOf(location));
  }

  stateAt(location: RecordLocation): KeyState {
    return this.#records.stateAt(location);
  }

  get(key: Uint8Array): KeyState | null {
    const location = this.currentLocationOf(key);
    return location === null ? null : this.stateAt(location);
  }

  /** Starts keeping history, from revision `since` on. */
  keepHistory(since: number = this.#revision): void {
    this.#keepsHistory = true;
    this.#since = since;
    this.#forgotten = since;
  }

  /** Captures the records and the history for a snapshot. Later changes of the store do not affect the capture. */
  capture(): CapturedRecords {
    return this.#records.capture(this.changesAfter, this.#journal.capture());
  }

  /** Adds a key from a snapshot. Returns false if the key is already there. */
  restore(record: KeyRecord): boolean {
    const { keyAndValue, keyLength } = record;
    const hash = this.keys.hashOf(keyAndValue, keyLength);
    if (this.keys.find(hash, keyAndValue, keyLength) !== undefined) return false;
    this.#add(hash, keyLength, [keyAndValue], record);
    return true;
  }

  /**
   * Replays a captured change. Changes must be replayed in order. Returns false if the change is inconsistent with the
   * previous state.
   */
  replay(record: KeyRecord): boolean {
    const { keyAndValue, keyLength } = record;
    const hash = this.keys.hashOf(keyAndValue, keyLength);
    const number = this.keys.find(hash, keyAndValue, keyLength);
    const before = number === undefined ? null : this.#records.historyAt(this.keys.locationOf(number));
    const versionBefore = before?.version ?? 0;
    const fits = record.version === 0 ? versionBefore > 0 : record.version === versionBefore + 1;
    if (!fits || record.modRevision <= Math.max(this.#since, before?.modRevision ?? 0)) return false;
    if (number === undefined) this.#add(hash, keyLength, [keyAndValue], record);
    else this.#replace(number, keyLength, [keyAndValue], record);
    return true;
  }

  /** Changes the revisions of an existing key; see `renumber`. */
  rewrite(item: KeyItem): void {
    const { key, value } = item;
    this.#replace(this.keys.find(this.keys.hashOf(key), key) as KeyNumber, key.length, [key, value], item);
  }

  /** Puts a value. `keyAndValue` holds the key, directly followed by the value. */
  put(keyAndValue: Uint8Array, keyLength: number): ChangeOutcome {
    return this.#set(keyAndValue, keyLength, [keyAndValue], 0);
  }

  /**
   * Appends to the key's value. A missing key counts as empty. The change is refused if the value would exceed
   * `maxBytes`.
   */
  append(key: Uint8Array, value: Uint8Array, maxBytes: number): ChangeOutcome {
    const before = this.get(key)?.value;
    if (before === undefined) return this.#set(key, key.length, [key, value], 0);
    const bytes = before.length + value.length;
    if (bytes > maxBytes) return { changed: false, reason: 'too_large', bytes };
    return this.#set(key, key.length, [key, before, value], null);
  }

  /** Sets a key's value and lease. A `lease` of 0 means no lease, and null keeps the key's current lease. */
  write(key: Uint8Array, value: Uint8Array, lease: number | null): ChangeOutcome {
    return this.#set(key, key.length, [key, value], lease);
  }

  delete(key: Uint8Array): ChangeOutcome {
    const number = this.keys.find(this.keys.hashOf(key), key);
    return number === undefined ? { changed: false, reason: 'absent' } : this.deleteFound(number);
  }

  /** Deletes a key that has been found already, which saves hashing it. */
  deleteFound(number: KeyNumber): ChangeOutcome {
    const location = this.keys.locationOf(number);
    const { version, modRevision } = this.#records.historyAt(location);
    const revision = this.#revision + 1;
    if (modRevision === revision) return { changed: false, reason: 'twice' };
    if (version === 0) return { changed: false, reason: 'absent' };
    const key = this.peekKeyAt(location);
    if (this.#keepsHistory) this.#replace(number, key.length, [key], deletedAt(revision));
    else this.#drop(this.keys.hashOf(key), number);
    this.#changed();
    return { changed: true, revision };
  }

  /** Puts `value` if the key has the value `expected`. If `expected` is null, the key must not exist. */
  compareAndSet(key: Uint8Array, expected: Uint8Array | null, value: Uint8Array): ChangeOutcome {
    const current = this.get(key);
    const matches =
      current === null || expected === null ? current === expected : sameBytes(current.value, expected);
    if (matches) return this.#set(key, key.length, [key, value], 0);
    // Copy the value, because a session may keep the answer for a long time, and a view would keep a whole page
    // alive.
    const kept = current === null ? null : { ...current, value: owned(current.value) };
    return { changed: false, reason: 'mismatch', current: kept };
  }

  /** Begins a transaction. Its changes share one revision and take effect at {@link commit}. */
  begin(): void {
    this.#undo = [];
    this.#writtenBytes = 0;
  }

  /** Registers a function that undoes a change which the transaction made outside the store. */
  onUndo(undo: () => void): void {
    this.#undo?.push(undo);
  }

  commit(): void {
    const { end } = this.#journal;
    const changes = this.#undo?.length;
    this.#undo = null;
    if (end > this.#journal.start && this.#journal.revisionAt(end - 1) > this.#revision)
      this.#changed(changes);
  }

  rollback(): void {
    const undo = this.#undo ?? [];
    this.#undo = null;
    for (const each of undo.reverse()) each();
  }

  /** Makes the revisions before `revision` unreadable. */
  forgetBefore(revision: number): void {
    this.watchHold.onForget(revision);
    this.#journal.pass(revision);
    this.#since = Math.max(this.#since, revision);
  }

  /**
   * Makes `revision` the oldest readable revision, and keeps the changes that were made at `revision` itself. As in
   * etcd, a watch can therefore begin at any revision that a read can return.
   */
  compact(revision: number): void {
    this.forgetBefore(revision - 1);
    this.#compacted = Math.max(this.#compacted, revision);
  }

  /** Jumps to a later revision, and compacts all history before it. */
  skipTo(revision: number): void {
    if (revision < this.#revision) throw new RangeError(`revision ${revision} is over`);
    this.#skippedTo = revision;
    this.forgetBefore(revision);
    this.#revision = revision;
  }

  /** Raises the revision by one without changing a key. */
  passRevision(): void {
    this.#revision++;
  }

  /**
   * Compacts the oldest revisions until the history fits. It fits if its size is at most `bytes`, or if its size
   * with overhead is at most `bytes + borrowed`.
   */
  limitHistory(bytes: number, borrowed = 0): void {
    const journal = this.#journal;
    while (
      journal.cost > bytes &&
      journal.cost + (journal.end - journal.horizon) * CHANGE_OVERHEAD_BYTES > bytes + borrowed
    )
      this.forgetBefore(journal.revisionAt(journal.horizon));
  }

  /**
   * The location of a key's record as of `revision`, or null if the key did not exist then. Each later version is
   * subtracted from `budget`.
   */
  locationAt(number: KeyNumber, revision: number, budget?: { versions: number }): RecordLocation | null {
    return this.#versions.find(number, this.keys.locationOf(number), revision, budget);
  }

  /** The key item that is stored at `location`. Its key and value are views, not copies. */
  itemAt(location: RecordLocation, withValue = true): KeyItem {
    return this.#records.pageAt(location).itemAt(offsetOf(location), withValue);
  }

  /** Like {@link itemAt}, but appends a reference to the record to `list`. */
  refer(list: RecordList, location: RecordLocation): void {
    list.add(this.#records.pageAt(location), offsetOf(location));
  }

  /** Like {@link itemAt}, but appends the item to an encoded list. */
  addTo(items: ItemList, location: RecordLocation, withValue: boolean): void {
    this.#records.pageAt(location).addTo(items, offsetOf(location), withValue);
  }

  /** Compares one field of the key at `location` with the operand; negative if the field is less. */
  compareAt(location: RecordLocation, { aspect, operand }: Comparison): number {
    const page = this.#records.pageAt(location);
    const offset = offsetOf(location);
    if (aspect === 'value') return page.compareValue(offset, operand as Uint8Array);
    return page.historyAt(offset)[aspect] - (operand as number);
  }

  contentBytesAt(location: RecordLocation): number {
    return this.#records.pageAt(location).contentBytesAt(offsetOf(location));
  }

  keyAt(location: RecordLocation): Uint8Array {
    return this.#records.keyAt(location);
  }

  /** Like {@link keyAt}, but the view is valid only until the store changes. */
  peekKeyAt(location: RecordLocation): Uint8Array {
    return this.#records.pageAt(location).peekKey(offsetOf(location));
  }

  /** The changes that are still in memory, oldest first. */
  get journal(): Omit<Journal, 'add' | 'skip' | 'undo' | 'setPrevious' | 'pass' | 'shift'> {
    return this.#journal;
  }

  /**
   * The first `keyLength` bytes of `key` are the key. `pieces` concatenate to the key and the value. A `lease` of
   * null keeps the key's current lease.
   */
  #set(
    key: Uint8Array,
    keyLength: number,
    pieces: readonly Uint8Array[],
    lease: number | null,
  ): ChangeOutcome {
    const hash = this.keys.hashOf(key, keyLength);
    const number = this.keys.find(hash, key, keyLength);
    const revision = this.#revision + 1;
    if (number === undefined) {
      if (this.exceedsQuota(lengthOf(pieces), keyOverhead(keyLength, lease ?? 0)))
        return { changed: false, reason: 'full' };
      this.#add(hash, keyLength, pieces, bornAt(revision, lease));
    } else {
      const location = this.keys.locationOf(number);
      const page = this.#records.pageAt(location);
      const offset = offsetOf(location);
      if (page.modRevisionAt(offset) === revision) return { changed: false, reason: 'twice' };
      const version = page.versionAt(offset);
      if (version >= MAX_VERSION) return { changed: false, reason: 'last_version' };
      const history =
        version === 0
          ? bornAt(revision, lease)
          : {
              createRevision: page.createRevisionAt(offset),
              modRevision: revision,
              version: version + 1,
              lease: lease ?? page.leaseAt(offset),
            };
      const bytes = lengthOf(pieces) - (version === 0 ? 0 : page.contentBytesAt(offset));
      const overheadBefore = version === 0 ? 0 : keyOverhead(keyLength, page.leaseAt(offset));
      if (this.exceedsQuota(bytes, keyOverhead(keyLength, history.lease) - overheadBefore))
        return { changed: false, reason: 'full' };
      this.#replace(number, keyLength, pieces, history);
    }
    this.#writtenBytes += lengthOf(pieces);
    this.#changed();
    return { changed: true, revision };
  }

  #changed(changes = 1): void {
    if (this.#undo !== null) return;
    this.#revision++;
    this.reclaim(changes);
  }

  /** Adds a key that is not yet in the store. */
  #add(hash: number, keyLength: number, pieces: readonly Uint8Array[], history: KeyHistory): void {
    const location = this.#records.add(history, keyLength, pieces);
    const number = this.keys.add(hash, location);
    this.#count(location, 1);
    if (this.#keepsHistory) this.#journal.add(history.modRevision, location, 0, 0, false);
    if (this.#undo !== null) this.#noteUndo(number, 0);
  }

  /** Replaces a key's current record. */
  #replace(number: KeyNumber, keyLength: number, pieces: readonly Uint8Array[], history: KeyHistory): void {
    const records = this.#records;
    const { modRevision, version, lease } = history;
    const before = this.keys.locationOf(number);
    const page = records.pageAt(before);
    const offset = offsetOf(before);
    const wasThere = page.versionAt(offset) > 0;
    const bytesBefore = wasThere ? page.contentBytesAt(offset) : 0;
    const leaseBefore = wasThere ? page.leaseAt(offset) : 0;
    page.end(offset, this.#journal.end);
    const location = records.add(history, keyLength, pieces, this.#keepsHistory ? before + 1 : 0);
    this.keys.move(number, location, version === 0 || !wasThere);
    // This is equivalent to calling `#count` for both records, but those calls would slow down a put by a few percent.
    this.#size += (version > 0 ? 1 : 0) - (wasThere ? 1 : 0);
    this.#liveBytes += (version > 0 ? lengthOf(pieces) : 0) - bytesBefore;
    if (leaseBefore !== 0) this.#leases.detach(leaseBefore, page.peekKey(offset));
    if (lease !== 0) this.#leases.attach(lease, page.peekKey(offset));
    if (this.#keepsHistory) this.#journal.add(modRevision, location, before + 1, bytesBefore, version === 0);
    else this.#discard(before);
    if (this.#undo !== null) this.#noteUndo(number, before + 1);
  }

  #noteUndo(number: KeyNumber, before: number): void {
    const records = this.#records;
    this.#undo?.push(() => {
      const location = this.keys.locationOf(number);
      this.#journal.undo();
      this.#count(location, -1);
      if (before === 0) {
        this.keys.remove(this.keys.hashOf(this.peekKeyAt(location)), number);
      } else {
        this.#count(before - 1, 1);
        this.keys.move(number, before - 1, records.deletedAt(location) !== records.deletedAt(before - 1));
        records.pageAt(before - 1).undoEnd(offsetOf(before - 1));
      }
      records.pageAt(location).undo(offsetOf(location));
      records.release(location);
    });
  }

  /** Adds a record to the totals, or subtracts it if `times` is -1. A tombstone does not affect the totals. */
  #count(location: RecordLocation, times: 1 | -1): void {
    const page = this.#records.pageAt(location);
    const offset = offsetOf(location);
    if (page.versionAt(offset) === 0) return;
    this.#size += times;
    this.#liveBytes += times * page.contentBytesAt(offset);
    const lease = page.leaseAt(offset);
    if (lease !== 0) {
      if (times === 1) this.#leases.attach(lease, page.peekKey(offset));
      else this.#leases.detach(lease, page.peekKey(offset));
    }
  }

  /** Removes a key from a store without history. */
  #drop(hash: number, number: KeyNumber): void {
    const location = this.keys.locationOf(number);
    this.#count(location, -1);
    this.keys.remove(hash, number);
    this.#records.pageAt(location).end(offsetOf(location), this.#journal.end);
    this.#discard(location);
  }

  /** Releases a record that was just replaced or deleted, in a store without history. */
  #discard(location: RecordLocation): void {
    this.#journal.skip();
    this.#records.release(location);
  }

  /** Whether {@link reclaim} has work, now or later. */
  get hasWaste(): boolean {
    return this.#journal.start < this.#journal.horizon || this.#records.isWasteful;
  }

  /**
   * Frees some of the memory of compacted history. The amount is proportional to `changes`, the number of changes in a
   * revision. Returns whether another call may free more. Must not be called within a transaction.
   */
  reclaim(changes: number): boolean {
    const { start, horizon } = this.#journal;
    if (start < horizon) this.#forgetSome(changes);
    if (this.#journal.start > start) this.journalIndex.trim(start);
    if (this.#journal.start > start) this.#versions.trim(this.#journal.start, this.#forgotten);
    const hasMore =
      this.#records.isWasteful &&
      compactSome(this.#records, this.keys, this.#journal, changes, this.#writtenBytes);
    this.#writtenBytes = 0;
    return hasMore || this.#journal.start > start;
  }

  #forgetSome(changes: number): void {
    const journal = this.#journal;
    const atMost = changesToForget(changes, Math.max(this.#writtenBytes, journal.bytesAt(journal.end - 1)));
    // Stop while the sorted index is being built, because no key may be removed during that time.
    for (let left = atMost; left > 0 && journal.start < journal.horizon && !this.keys.isOrdering; left--) {
      if (journal.revisionAt(journal.start) > this.heldFrom || isHeld(journal, this.watchHold)) return;
      this.#forgotten = journal.revisionAt(journal.start);
      releaseOldest(this.#records, this.keys, journal);
    }
  }
}
