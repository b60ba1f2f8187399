import { loggedLeaseId, loggedLeaseTime, type Reply } from '@seaworthy/client/wire';
import { Session } from '@seaworthy/replica/internal';

import type { HashSecret } from '../keys/key-hash.ts';
import { HeaderReader } from './header-reader.ts';
import { decodeStoredReply } from './stored-replies.ts';
import type { HistoryCheckpoint } from '../keys/history-marks.ts';
import { KeyValueStore } from '../keys/key-value-store.ts';
import { deletedAt, keyOf, type KeyRecord } from '../keys/record-page.ts';
import { Access } from '../access/access.ts';
import { alarmSchema, type Alarm } from '../alarms.ts';
import { Leases } from '../leases/leases.ts';
import { REPLY_FORMAT } from '../sessions/reply-format.ts';
import { RecordPages } from '../keys/record-pages.ts';
import type { RevisionGap } from '../keys/revision-gap.ts';
import { NEWEST_LEVEL } from '../entries/level.ts';
import { rulesAt } from '../level-rules.ts';
import { parseSettings, type Settings } from '../entries/settings.ts';
import {
  FORMAT,
  FORMAT_VERSION,
  NUMBER_BYTES,
  RECORD,
  RecordReader,
  SnapshotError,
} from './snapshot-records.ts';

/** The state that a snapshot was captured from. */
export interface RestoredState {
  readonly store: KeyValueStore;
  readonly logTime: number;
  /** Index of the last command that was applied. */
  readonly lastIndex: number;
  readonly settings: Settings;
  /** The least recently used session comes first. */
  readonly sessions: ReadonlyMap<number, Session<Reply>>;
  readonly leases: Leases;
  readonly marks: readonly HistoryCheckpoint[];
  readonly level: number;
  readonly keepsOrder: boolean;
  readonly access: Access;
  readonly alarms: readonly Alarm[];
  readonly floor: number;
  readonly sessionBase: number;
}

interface Restoring extends RestoredState {
  readonly expectedKeys: number;
  readonly expectedSessions: number;
  missingLeases: number;
  readonly since: number;
  readonly compacted: number;
  missingChanges: number;
  readonly sessions: Map<number, Session<Reply>>;
  session: { readonly value: Session<Reply>; missing: number } | null;
  complete: boolean;
}

/** Reads a snapshot that `writeSnapshot` wrote. Throws {@link SnapshotError} for any other data. */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  secret: HashSecret,
  spareBytes?: number,
): Promise<RestoredState> {
  const header = new HeaderReader();
  let reading: { readonly state: Restoring; readonly reader: RecordReader } | null = null;
  for await (const chunk of chunks) {
    const rest = reading === null ? header.push(chunk) : chunk;
    if (rest === null) continue;
    reading ??= {
      state: readHeader(header.takeFields(), new RecordPages(spareBytes), secret),
      reader: new RecordReader(header.checksum),
    };
    const { state, reader } = reading;
    for (const { type, body } of reader.push(rest)) {
      if (state.complete) throw new SnapshotError('the snapshot goes on after its end');
      if (type === RECORD.end) readEnd(state, body, reader.checksum);
      else readRecord(state, type, body);
    }
  }
  reading?.reader.end();
  if (reading?.state.complete !== true) throw new SnapshotError('the snapshot ends before its end record');
  return reading.state;
}

/**
 * Reads only the header of a snapshot, and returns its revision. Throws {@link SnapshotError} if the header is invalid.
 */
export async function readRevision(chunks: AsyncIterable<Uint8Array>): Promise<number> {
  const header = new HeaderReader();
  for await (const chunk of chunks)
    if (header.push(chunk) !== null)
      return readHeader(header.takeFields(), new RecordPages(), [0, 0]).store.revision;
  throw new SnapshotError('the snapshot has no header');
}

function readHeader(
  fields: Readonly<Record<string, unknown>>,
  records: RecordPages,
  secret: HashSecret,
): Restoring {
  let settings: Settings;
  try {
    if (fields['format'] !== FORMAT) throw new SnapshotError(`the format is ${String(fields['format'])}`);
    if (fields['version'] !== 1 && fields['version'] !== FORMAT_VERSION)
      throw new SnapshotError(
        `version ${String(fields['version'])} is unknown; this release reads versions 1 to ${FORMAT_VERSION}`,
      );
    settings = parseSettings(fields['settings']);
  } catch (cause) {
    if (cause instanceof SnapshotError) throw cause;
    throw new SnapshotError('the header is not readable', { cause });
  }
  const { logTime } = fields;
  if (typeof logTime !== 'number' || !(logTime >= 0)) throw new SnapshotError('logTime is not a time');
  const revision = whole('revision', fields['revision']);
  const isFirst = fields['version'] === 1;
  const level = isFirst ? 1 : whole('level', fields['level']);
  if (level > NEWEST_LEVEL)
    throw new SnapshotError(`feature level ${level} is unknown; this release knows ${NEWEST_LEVEL}`);
  const leases = new Leases();
  const store = new KeyValueStore(secret, revision, records, leases);
  const more = (name: string, otherwise: number): number => (isFirst ? otherwise : whole(name, fields[name]));
  const bound = (name: string): number => (rulesAt(level).recordsBounds ? whole(name, fields[name]) : 0);
  store.gap = gapIn(fields['gap']);
  leases.take(more('chosenLease', 0));
  const keepsOrder = fields['keepsOrder'] === true;
  // The store is still empty, so this finishes at once; each key is then inserted in order as it is read.
  if (keepsOrder) store.keys.prepareOrder();
  return {
    store,
    leases,
    level,
    keepsOrder,
    access: accessIn(fields['access']),
    alarms: alarmsIn(fields['alarms'] ?? []),
    logTime,
    lastIndex: whole('lastIndex', fields['lastIndex']),
    settings,
    marks: isFirst ? [] : marksIn(fields['marks']),
    since: more('since', revision),
    compacted: bound('compacted'),
    floor: bound('floor'),
    sessionBase: bound('sessionBase'),
    expectedKeys: whole('keys', fields['keys']),
    expectedSessions: whole('sessions', fields['sessions']),
    missingLeases: more('leases', 0),
    missingChanges: more('changes', 0),
    sessions: new Map(),
    session: null,
    complete: false,
  };
}

function accessIn(value: unknown): Access {
  if (value === undefined) return new Access();
  try {
    return Access.restore(value);
  } catch (cause) {
    throw new SnapshotError('the users and their rights are not readable', { cause });
  }
}

function gapIn(value: unknown): RevisionGap | undefined {
  if (value === undefined) return undefined;
  const { after, before } = (value ?? {}) as Partial<RevisionGap>;
  return { after: whole('the start of the gap', after), before: whole('the end of the gap', before) };
}

function alarmsIn(value: unknown): readonly Alarm[] {
  const { data } = alarmSchema.array().safeParse(value);
  if (data === undefined) throw new SnapshotError('the alarms are not readable');
  return data;
}

function marksIn(value: unknown): readonly HistoryCheckpoint[] {
  if (!Array.isArray(value)) throw new SnapshotError('marks is no list');
  return (value as readonly Partial<HistoryCheckpoint>[]).map(({ time, revision }) => {
    if (typeof time !== 'number' || !(time >= 0)) throw new SnapshotError('a mark has no time');
    return { time, revision: whole('revision of a mark', revision) };
  });
}

function readRecord(state: Restoring, type: number, body: Buffer): void {
  switch (type) {
    case RECORD.key:
      readKey(state, body, false);
      return;
    case RECORD.leasedKey:
      readKey(state, body, true);
      return;
    case RECORD.change:
      readChange(state, body);
      return;
    case RECORD.lease:
    case RECORD.inheritedLease:
      readLease(state, body, type === RECORD.inheritedLease);
      return;
    case RECORD.session:
      readSession(state, body);
      return;
    case RECORD.answer:
      readAnswer(state, body);
      return;
    default:
      throw new SnapshotError(`record type ${type} is unknown`);
  }
}

function recordIn(body: Buffer, hasLease: boolean): KeyRecord {
  const createRevision = wholeAt(body, 0);
  const modRevision = wholeAt(body, 1);
  const version = wholeAt(body, 2);
  const keyLength = wholeAt(body, 3);
  const lease = hasLease ? leaseAt(body, 4) : 0;
  const keyAndValue = body.subarray((hasLease ? 5 : 4) * NUMBER_BYTES);
  if (keyLength > keyAndValue.length) throw new SnapshotError('a key reaches beyond its record');
  return { createRevision, modRevision, version, lease, keyLength, keyAndValue };
}

function readKey(state: Restoring, body: Buffer, hasLease: boolean): void {
  const record = recordIn(body, hasLease);
  const { createRevision, modRevision, version } = record;
  if (createRevision < 1 || createRevision > modRevision || modRevision > state.since || version < 1)
    throw new SnapshotError(
      `a key has revisions ${createRevision} and ${modRevision} in a store at ${state.since}`,
    );
  if (!state.store.restore(record)) throw new SnapshotError('a key is there twice');
}

function readChange(state: Restoring, body: Buffer): void {
  const found = recordIn(body, true);
  // If the version wrapped around to 0, the record still has a value and a lease. Every reader saw the key as deleted,
  // though, so it is restored as a deletion.
  const record =
    found.version === 0 ? { ...found, ...deletedAt(found.modRevision), keyAndValue: keyOf(found) } : found;
  beginHistory(state);
  if (
    state.missingChanges-- === 0 ||
    record.modRevision > state.store.revision ||
    !state.store.replay(record)
  )
    throw new SnapshotError(`a change at revision ${record.modRevision} does not follow from those before`);
}

/** Switches from loading the base keys to replaying their changes. */
function beginHistory({ level, since, compacted, store }: Restoring): void {
  if (!rulesAt(level).keepsHistory || store.keepsHistory) return;
  if (compacted > since + 1) throw new SnapshotError(`history begins at ${since}, and not at ${compacted}`);
  store.keepHistory(since);
  if (compacted > since) store.compact(compacted);
}

function readLease(state: Restoring, body: Buffer, isInherited: boolean): void {
  const { leases } = state;
  const id = leaseAt(body, 0);
  const isEndless = loggedLeaseTime(numberAt(body, 1)) === Infinity;
  const ttlMs = isEndless ? Infinity : wholeAt(body, 1);
  const endsAt = isEndless ? loggedLeaseTime(numberAt(body, 2)) : numberAt(body, 2);
  state.missingLeases--;
  // A lease id of NaN is mapped to a fixed id, which a client may also have chosen for another lease. In that case, the
  // two leases are treated as one.
  if (id === loggedLeaseId(NaN) && leases.get(id) !== undefined) return;
  if (leases.get(id) !== undefined) throw new SnapshotError(`lease ${id} is there twice`);
  if (Number.isNaN(endsAt)) throw new SnapshotError(`lease ${id} ends at no time`);
  const alias = new Uint8Array(body.subarray(3 * NUMBER_BYTES));
  const lease = leases.add(id, ttlMs, null, alias.length === 0 ? null : alias);
  lease.isInherited = isInherited;
  if (endsAt >= 0) leases.renew(lease, endsAt);
}

function readSession(state: Restoring, body: Buffer): void {
  finishSession(state);
  const id = wholeAt(body, 0);
  if (state.sessions.has(id)) throw new SnapshotError(`session ${id} is there twice`);
  const lastUsed = numberAt(body, 1);
  if (!(lastUsed >= 0 && lastUsed <= state.logTime))
    throw new SnapshotError(`session ${id} was used at ${lastUsed}, after the end of the log`);
  const owner = body.toString('utf8', 4 * NUMBER_BYTES);
  const value = new Session(REPLY_FORMAT, id, lastUsed, wholeAt(body, 2), owner === '' ? null : owner);
  state.sessions.set(id, value);
  state.session = { value, missing: wholeAt(body, 3) };
}

function readAnswer({ session }: Restoring, body: Buffer): void {
  if (session === null || session.missing === 0) throw new SnapshotError('an answer belongs to no session');
  session.missing--;
  try {
    session.value.remember(wholeAt(body, 0), decodeStoredReply(new Uint8Array(body.subarray(NUMBER_BYTES))));
  } catch (cause) {
    throw new SnapshotError('an answer is not readable', { cause });
  }
}

function readEnd(state: Restoring, body: Buffer, checksumBefore: number): void {
  finishSession(state);
  if (body.length !== 4 || body.readUInt32LE(0) !== checksumBefore)
    throw new SnapshotError('the checksum does not fit the content');
  beginHistory(state);
  if (state.missingChanges > 0 || state.missingLeases !== 0)
    throw new SnapshotError('changes or leases are missing');
  if (!hasAllKeys(state) || state.sessions.size !== state.expectedSessions)
    throw new SnapshotError('keys or sessions are missing');
  state.complete = true;
}

/**
 * Whether the store has as many keys as the header says. At low feature levels, the version of a key may have
 * wrapped around at its 2^32nd change. The key then vanished although the header still counts it, so one key may be
 * missing for every 2^32 revisions.
 */
function hasAllKeys({ store, expectedKeys, level }: Restoring): boolean {
  const mayHaveWrapped = rulesAt(level).countsKeysExactly ? 0 : Math.floor(store.revision / 2 ** 32);
  return store.size <= expectedKeys && store.size + mayHaveWrapped >= expectedKeys;
}

function finishSession(state: Restoring): void {
  if (state.session !== null && state.session.missing > 0)
    throw new SnapshotError(`session ${state.session.value.id} lacks ${state.session.missing} answers`);
  state.session = null;
}

function numberAt(body: Buffer, position: number): number {
  if (body.length < (position + 1) * NUMBER_BYTES) throw new SnapshotError('a record is too short');
  return body.readDoubleLE(position * NUMBER_BYTES);
}

function wholeAt(body: Buffer, position: number): number {
  const value = numberAt(body, position);
  if (!isWhole(value)) throw new SnapshotError(`number ${position} of a record is not a whole number`);
  return value;
}

function leaseAt(body: Buffer, position: number): number {
  return whole('the id of a lease', loggedLeaseId(numberAt(body, position)));
}

function whole(name: string, value: unknown): number {
  if (!isWhole(value)) throw new SnapshotError(`${name} is not a whole number`);
  return value;
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
