import type { Reply } from '@seaworthy/client/wire';
import type { Session } from '@seaworthy/replica/internal';

import type { HistoryCheckpoint } from '../keys/history-marks.ts';
import { encodeStoredReply } from './stored-replies.ts';
import type { CapturedAccess } from '../access/access.ts';
import type { Alarm } from '../alarms.ts';
import { rulesAt } from '../level-rules.ts';
import { offsetOf, type CapturedRecords, type RecordLocation } from '../keys/record-pages.ts';
import type { RevisionGap } from '../keys/revision-gap.ts';
import type { Settings } from '../entries/settings.ts';
import { headerJson } from './header-json.ts';
import { FORMAT, RECORD, RecordWriter } from './snapshot-records.ts';

/** The state at one moment. */
export interface Captured {
  readonly revision: number;
  readonly logTime: number;
  /** Index of the last command that was applied. */
  readonly lastIndex: number;
  readonly settings: Settings;
  /** The number of keys. */
  readonly keys: number;
  readonly records: CapturedRecords;
  /** The least recently used session comes first. */
  readonly sessions: readonly Session<Reply>[];
  readonly level: number;
  /** Null if access control was never configured. */
  readonly access: CapturedAccess | null;
  /** The alarms that are active. Default: none. */
  readonly alarms?: readonly Alarm[];
  /** Whether all replicas keep their keys in order. */
  readonly keepsOrder: boolean;
  /** The snapshot holds the keys as they were at this revision, followed by all later changes. */
  readonly since: number;
  /** The oldest revision that can be read. */
  readonly compacted: number;
  /** The lower bound for revisions and ids that the latest restore or recovery has set, or 0 if there was neither. */
  readonly floor: number;
  readonly gap?: RevisionGap | undefined;
  /** The id of a new session is this base plus the index of the entry that opens the session. */
  readonly sessionBase: number;
  readonly marks: readonly HistoryCheckpoint[];
  readonly chosenLease: number;
  /** The leases, in the order of their ids. */
  readonly leases: Iterable<CapturedLease> & { readonly length: number };
}

export interface CapturedLease {
  readonly id: number;
  readonly ttlMs: number;
  readonly endsAt: number | null;
  readonly alias: Uint8Array | null;
  readonly isInherited: boolean;
}

/** Small enough that serializing a chunk takes about a millisecond. */
const CHUNK_BYTES = 262_144;
const NOTHING = new Uint8Array(0);

/** Serializes a captured state, chunk by chunk. */
export async function* writeSnapshot(
  captured: Captured,
  chunkBytes: number = CHUNK_BYTES,
): AsyncGenerator<Uint8Array, void, undefined> {
  const writer = new RecordWriter(chunkBytes);
  yield* writeState(writer, captured);
  writer.add(RECORD.end, [], checksumBytes(writer.checksum));
  yield writer.take();
}

/**
 * Serializes a state without the end record, and yields every full chunk. `keys` may give the locations of the
 * records in another order.
 */
export function* writeState(
  writer: RecordWriter,
  state: Captured,
  keys: Iterable<RecordLocation> = state.records.locations({ isLastPass: true }),
): Generator<Uint8Array, void, undefined> {
  yield* writeHeader(writer, state);
  const { level, leases, records, sessions } = state;
  for (const { id, ttlMs, endsAt, alias, isInherited } of leases) {
    writer.add(
      isInherited ? RECORD.inheritedLease : RECORD.lease,
      [id, ttlMs, endsAt ?? -1],
      alias ?? NOTHING,
    );
    if (writer.isFull) yield writer.take();
  }
  const type = rulesAt(level).keepsHistory ? RECORD.leasedKey : RECORD.key;
  for (const location of keys) {
    writer.addKey(type, records.pageAt(location), offsetOf(location));
    if (writer.isFull) yield writer.take();
  }
  for (const location of records.drainChanges()) {
    writer.addKey(RECORD.change, records.pageAt(location), offsetOf(location));
    if (writer.isFull) yield writer.take();
  }
  for (const session of sessions) {
    const { id, lastUsed, floor, size, owner } = session;
    writer.add(RECORD.session, [id, lastUsed, floor, size], owner === null ? NOTHING : Buffer.from(owner));
    if (writer.isFull) yield writer.take();
    for (const [sequence, reply] of session.answers()) {
      writer.add(RECORD.answer, [sequence], encodeStoredReply(reply));
      if (writer.isFull) yield writer.take();
    }
  }
}

function* writeHeader(writer: RecordWriter, state: Captured): Generator<Uint8Array, void, undefined> {
  const fields = headerOf(state);
  const access = rulesAt(state.level).keepsHistory ? state.access : null;
  let bytes = 0;
  for (const piece of headerJson(fields, access))
    bytes += typeof piece === 'string' ? Buffer.byteLength(piece) : piece.jsonBytes;
  writer.beginText(RECORD.header, bytes);
  for (const piece of headerJson(fields, access)) {
    const text = typeof piece === 'string' ? piece : JSON.stringify(piece);
    writer.addText(text);
    bytes -= Buffer.byteLength(text);
    if (writer.isFull) yield writer.take();
  }
  if (bytes !== 0) throw new RangeError(`the length of the snapshot's header is wrong by ${bytes} bytes`);
}

/** The fields of the header, except for `access`. */
function headerOf(state: Captured): object {
  const { revision, logTime, lastIndex, settings, keys, sessions, records, leases } = state;
  const first = { revision, logTime, lastIndex, settings, keys, sessions: sessions.length };
  const rules = rulesAt(state.level);
  if (!rules.keepsHistory) return { format: FORMAT, version: 1, ...first };
  const { level, since, marks, chosenLease, keepsOrder, compacted, floor, sessionBase } = state;
  const more = {
    level,
    since,
    changes: records.changes.length,
    marks,
    chosenLease,
    keepsOrder,
    leases: leases.length,
    gap: state.gap,
    ...(rules.recordsBounds ? { compacted, floor, sessionBase } : {}),
    ...((state.alarms ?? []).length > 0 ? { alarms: state.alarms } : {}),
  };
  return { format: FORMAT, version: 2, ...first, ...more };
}

function checksumBytes(checksum: number): Uint8Array {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(checksum);
  return bytes;
}
