import { crc32 } from 'node:zlib';

import { decodeReply, loggedLeaseId, loggedLeaseTime, WireError } from '../wire/index.ts';
import { BackupError } from './backup-error.ts';
import { fieldsIn } from './backup-header.ts';
import type { BackupHeader } from './backup-types.ts';

/*
 * Streaming validation of the state in a backup, so that `backup verify` rejects whatever a restore would reject.
 *
 * This file deliberately duplicates the rules of `machine/snapshot/` in `@seaworthy/kv-server`. The client may not
 * import the server. The rules cannot move here either, because the server applies them while it builds a store with
 * all values, whereas this check keeps only keys and counters. A test in the server damages states field by field, and
 * requires both implementations to accept the same states.
 */

const NEWEST_LEVEL = 6;
const RECORD = {
  header: 1,
  key: 2,
  session: 3,
  answer: 4,
  end: 5,
  lease: 6,
  leasedKey: 7,
  change: 8,
  inheritedLease: 9,
} as const;
const RECORD_HEADER_BYTES = 5;
const NUMBER_BYTES = 8;
/** The keys are spread over this many maps, because one `Map` holds at most 2^24 keys. */
const MAPS = 16;

/** The latest record seen for a key. */
interface Newest {
  readonly version: number;
  readonly modRevision: number;
}

/** Reads the state in a backup, and returns its length in bytes. Throws {@link BackupError} if a server could not restore it. */
export async function checkState(header: BackupHeader, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  let state: State | null = null;
  let parts: Uint8Array[] = [];
  let [bytes, unread, needed, checksum] = [0, 0, RECORD_HEADER_BYTES, 0];
  for await (const chunk of chunks) {
    parts.push(chunk);
    bytes += chunk.length;
    unread += chunk.length;
    if (unread < needed) continue;
    let rest = Buffer.concat(parts);
    for (needed = lengthOf(rest); needed <= rest.length; needed = lengthOf(rest)) {
      const [type, body] = [rest[4] as number, rest.subarray(RECORD_HEADER_BYTES, needed)];
      if (state === null) state = new State(header, type === RECORD.header ? fieldsIn(body) : {});
      else state.add(type, body, checksum);
      checksum = crc32(rest.subarray(0, needed), checksum);
      rest = rest.subarray(needed);
    }
    [parts, unread] = [[rest], rest.length];
  }
  expectValid(state?.hasEnded === true && unread === 0, 'its state does not end with its last record');
  return bytes;
}

/**
 * The number of bytes that are needed for the next record. As long as the record's length has not been fully read, this
 * is just the size of the header.
 */
function lengthOf(bytes: Buffer): number {
  return RECORD_HEADER_BYTES + (bytes.length < RECORD_HEADER_BYTES ? 0 : bytes.readUInt32LE());
}

class State {
  hasEnded = false;
  readonly #level: number;
  readonly #revision: number;
  readonly #since: number;
  readonly #logTime: number;
  /** The counts in the state's header, minus the records seen so far. */
  readonly #missing: Record<'keys' | 'changes' | 'leases' | 'sessions' | 'answers', number>;
  readonly #keys = Array.from({ length: MAPS }, () => new Map<string, Newest>());
  readonly #leases = new Set<number>();
  readonly #sessions = new Set<number>();
  /** The sequence numbers answered in the most recent session. */
  #answered = new Set<number>();
  #floor = 0;

  constructor(header: BackupHeader, fields: Readonly<Record<string, unknown>>) {
    const { format, version, logTime, settings, marks } = fields;
    expectValid(
      format === 'seaworthy-kv' && typeof settings === 'object' && settings !== null,
      'it holds no state of a store',
    );
    const field = (name: string): number => whole(fields[name], name);
    const later = (name: string, otherwise = 0): number => (version === 1 ? otherwise : field(name));
    this.#level = later('level', 1);
    if ((version !== 1 && version !== 2) || this.#level > NEWEST_LEVEL)
      throw new BackupError(
        'the backup was written by a later release; verify it with the client of that release',
      );
    this.#revision = field('revision');
    this.#since = later('since', this.#revision);
    this.#logTime = time(logTime, 'logTime');
    const [keys, sessions] = [field('keys'), field('sessions')];
    this.#missing = { keys, sessions, changes: later('changes'), leases: later('leases'), answers: 0 };
    field('lastIndex');
    later('chosenLease');
    if (version !== 1) checkMarks(marks);
    if (this.#level >= 5) {
      for (const name of ['floor', 'sessionBase']) field(name);
      expectValid(field('compacted') <= this.#since + 1, 'its history begins before its oldest revision');
    }
    expectValid(
      header.revision === this.#revision && header.keys === keys,
      'its header does not describe its state',
    );
  }

  add(type: number, body: Buffer, checksumBefore: number): void {
    expectValid(!this.hasEnded, 'its state has extra data after its last record');
    if (type === RECORD.key || type === RECORD.leasedKey || type === RECORD.change) this.#addKey(type, body);
    else if (type === RECORD.lease || type === RECORD.inheritedLease) this.#addLease(body);
    else if (type === RECORD.session) this.#addSession(body);
    else if (type === RECORD.answer) this.#addAnswer(body);
    else {
      expectValid(type === RECORD.end, `record type ${type} is unknown`);
      expectValid(
        body.length === 4 && body.readUInt32LE() === checksumBefore,
        'the checksum of its state differs',
      );
      this.#end();
    }
  }

  #addKey(type: number, body: Buffer): void {
    const [createRevision, modRevision, version] = [wholeAt(body, 0), wholeAt(body, 1), wholeAt(body, 2)];
    if (type !== RECORD.key) leaseAt(body, 4);
    const start = (type === RECORD.key ? 4 : 5) * NUMBER_BYTES;
    const end = start + wholeAt(body, 3);
    expectValid(end <= body.length, 'a key reaches beyond its record');
    const keys = this.#keys[crc32(body.subarray(start, end)) % MAPS] as Map<string, Newest>;
    const key = body.toString('latin1', start, end);
    const before = keys.get(key);
    if (type === RECORD.change) this.#checkChange({ version, modRevision }, before);
    else {
      expectValid(before === undefined, 'a key appears twice');
      const isPossible = createRevision >= 1 && createRevision <= modRevision && modRevision <= this.#since;
      expectValid(isPossible && version >= 1, 'a key has revisions that it cannot have');
    }
    this.#missing.keys -= Math.sign(version) - Math.sign(before?.version ?? 0);
    keys.set(key, { version, modRevision });
  }

  #checkChange({ version, modRevision }: Newest, before: Newest = { version: 0, modRevision: 0 }): void {
    const follows = version === 0 ? before.version > 0 : version === before.version + 1;
    const isInOrder =
      modRevision > Math.max(this.#since, before.modRevision) && modRevision <= this.#revision;
    expectValid(
      follows && isInOrder,
      `a change at revision ${modRevision} does not follow from those before`,
    );
    this.#missing.changes--;
  }

  #addLease(body: Buffer): void {
    const id = leaseAt(body, 0);
    const endsAt = numberAt(body, 2);
    if (loggedLeaseTime(numberAt(body, 1)) !== Infinity) {
      wholeAt(body, 1);
      expectValid(!Number.isNaN(endsAt), `lease ${id} has no valid expiry time`);
    }
    expectValid(!this.#leases.has(id) || id === loggedLeaseId(NaN), `lease ${id} appears twice`);
    this.#leases.add(id);
    this.#missing.leases--;
  }

  #addSession(body: Buffer): void {
    const id = wholeAt(body, 0);
    expectValid(this.#missing.answers === 0, 'a session lacks answers');
    expectValid(!this.#sessions.has(id), `session ${id} appears twice`);
    expectValid(
      time(numberAt(body, 1), 'the last use of a session') <= this.#logTime,
      `session ${id} was used after the end of the log`,
    );
    this.#sessions.add(id);
    this.#missing.sessions--;
    this.#floor = wholeAt(body, 2);
    this.#missing.answers = wholeAt(body, 3);
    this.#answered = new Set();
  }

  #addAnswer(body: Buffer): void {
    const sequence = wholeAt(body, 0);
    const isNew = sequence >= this.#floor && !this.#answered.has(sequence);
    expectValid(this.#missing.answers-- > 0 && isNew, 'an answer belongs to no session');
    this.#answered.add(sequence);
    try {
      decodeReply(body, NUMBER_BYTES);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      expectValid(false, error.message);
    }
  }

  #end(): void {
    const { keys, ...others } = this.#missing;
    // Below level 5, a key vanishes at its 2^32nd change, but is still included in the count of keys.
    const mayHaveWrapped = this.#level < 5 ? Math.floor(this.#revision / 2 ** 32) : 0;
    expectValid(keys >= 0 && keys <= mayHaveWrapped, 'it does not have as many keys as it says');
    for (const [name, count] of Object.entries(others))
      expectValid(count === 0, `it does not have as many ${name} as it says`);
    this.hasEnded = true;
  }
}

function checkMarks(marks: unknown): void {
  expectValid(Array.isArray(marks), 'marks is not a list');
  for (const mark of marks as readonly (Readonly<Record<string, unknown>> | null)[]) {
    time(mark?.['time'], 'the time of a mark');
    whole(mark?.['revision'], 'the revision of a mark');
  }
}

function expectValid(holds: boolean, otherwise: string): void {
  if (!holds) throw new BackupError(`the backup cannot be restored: ${otherwise}`);
}

function whole(value: unknown, name: string): number {
  expectValid(Number.isSafeInteger(value) && (value as number) >= 0, `${name} is not a whole number`);
  return value as number;
}

function time(value: unknown, name: string): number {
  expectValid(typeof value === 'number' && value >= 0, `${name} is not a time`);
  return value as number;
}

function numberAt(body: Buffer, position: number): number {
  expectValid(body.length >= (position + 1) * NUMBER_BYTES, 'a record is too short');
  return body.readDoubleLE(position * NUMBER_BYTES);
}

function wholeAt(body: Buffer, position: number): number {
  return whole(numberAt(body, position), 'a number of a record');
}

function leaseAt(body: Buffer, position: number): number {
  return whole(loggedLeaseId(numberAt(body, position)), 'the id of a lease');
}
