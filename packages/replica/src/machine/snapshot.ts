// The format of a replica's snapshots. Numbers are little-endian, and `format.ts` specifies the prefix.
//
// A snapshot consists of the prefix, the length of the header (u32), the header as JSON, and then the user's snapshot.
//
//   field of the header  holds
//   `level`              the level of the cluster
//   `results`            `[index of the first result, checksum]` of the results since the level last rose
//   `clock`              `time`, and `stamps` as `[member, time]`
//   `sessions`           `[id, owner, floor, answers]` for each session, beginning with the least recently used
//   `lastUsed`           from format 2 on: the time of the last use, for each of the sessions
//   `sessionBase`        from format 2 on: what is added to an entry's index for the id of its session
//   `allowance`          from format 2 on: the number of commands until the next check of the memory
//
// In the header's field `sessions`, `owner` is `"replica"` for a replica's own session, and otherwise null. Each answer
// is `[sequence, checksum of the command, type, text]`. Its type is `json`, `bytes` (in Base64), `undefined`, or
// `invalid` with the reason.
//
// Older snapshots have a further field `checksum`, which is ignored. The oldest lack the header's field `results`. A
// member that restores a snapshot without `results` restarts that checksum. If the leader sees that the members'
// checksums begin at different indexes, it makes all members restart the checksum.
//
// The file `initial-state` holds a snapshot of the state before the first entry. Each founding member writes this file
// itself, and a member that joins later fetches it from a peer. If a member starts and has no later snapshot, it
// restores the initial state. The member skips that restore if its state machine is already in the initial state, which
// means that a snapshot of the machine has the same bytes as the file.
//
// Before a snapshot or digest that may be slow, a member sends the peer request `{ ask: 'pause', forMs }`, which asks
// the others to tolerate its silence.
import type { SnapshotBytes } from '@seaworthy/core';

import { Session } from '../sessions/session.ts';
import { Sessions } from '../sessions/sessions.ts';
import { ANSWER_FORMAT, type Answer } from './answer.ts';
import { ignoreRejection } from './check-machine.ts';
import { unreadable, whyUnreadable, writePrefix, type MachineKind } from './format.ts';
import { LogClock, type LogClockState } from './log-clock.ts';
import { ResultsChecksum, type StoredResults } from './results-checksum.ts';
import type { StateHold } from './state-hold.ts';

/** The size of the prefix and of the field that holds the header's length. */
const START_BYTES = 7;

/** Stores and restores the user's part of a snapshot. */
export interface UserSnapshots {
  /** With `hold`, a large JSON state is encoded in time slices. Without it, the state is encoded at once. */
  snapshot(hold: StateHold | null): SnapshotBytes;
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** What a replica keeps beside the user's state. */
export interface ReplicaState {
  format: number;
  level: number;
  results: ResultsChecksum;
  /** How many more commands may run before the memory limit for answers is checked again. */
  allowance: number;
  /**
   * The number that is added to an entry's index to get the id of the session that it opens. Null before the first
   * session of format 2.
   */
  sessionBase: number | null;
  readonly clock: LogClock;
  readonly sessions: Sessions<Answer>;
}

type StoredAnswer = [sequence: number, command: number, type: Answer['type'], text: string];

interface Header extends StoredResults {
  readonly level: number;
  readonly clock: LogClockState;
  readonly sessions: [id: number, owner: string | null, floor: number, answers: StoredAnswer[]][];
  /** From format 2 on. */
  readonly allowance?: number;
  /** From format 2 on. */
  readonly sessionBase?: number | null;
  /** From format 2 on: when each of the sessions was last used. */
  readonly lastUsed?: number[];
}

/** Builds a snapshot: the replica's state as it is at this call, followed by the user's snapshot. */
export function writeSnapshot(kind: MachineKind, state: ReplicaState, user: SnapshotBytes): SnapshotBytes {
  const header: Header = {
    level: state.level,
    ...state.results.stored,
    clock: state.clock.state,
    sessions: Array.from(state.sessions.values(), (session) => [
      session.id,
      session.owner,
      session.floor,
      Array.from(session.answers(), ([sequence, { command, type, text }]) => [sequence, command, type, text]),
    ]),
    ...(state.format > 1 && {
      allowance: state.allowance,
      sessionBase: state.sessionBase,
      lastUsed: Array.from(state.sessions.values(), ({ lastUsed }) => lastUsed),
    }),
  };
  const json = Buffer.from(JSON.stringify(header));
  const start = Buffer.alloc(START_BYTES);
  writePrefix(start, kind, state.format);
  start.writeUInt32LE(json.length, 3);
  return user instanceof Uint8Array
    ? Buffer.concat([start, json, user])
    : prepend(Buffer.concat([start, json]), begun(user));
}

/** Converts a snapshot into the chunks that `restore` and the store take. */
export async function* chunksOf(bytes: SnapshotBytes): AsyncIterable<Uint8Array> {
  yield* bytes instanceof Uint8Array ? [bytes] : bytes;
}

/**
 * Reads the replica's state from a snapshot, and passes it to `use` together with the chunks of the user's snapshot.
 */
export async function readSnapshot(
  kind: MachineKind,
  chunks: AsyncIterable<Uint8Array>,
  use: (state: ReplicaState, user: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<void> {
  const iterator = chunks[Symbol.asyncIterator]();
  try {
    const start = await readAtLeast(iterator, Buffer.alloc(0), START_BYTES);
    const why = whyUnreadable(start, kind);
    if (why !== null) throw unreadable('the snapshot', why);
    const end = START_BYTES + start.readUInt32LE(3);
    const bytes = await readAtLeast(iterator, start, end);
    const header = JSON.parse(bytes.toString('utf8', START_BYTES, end)) as Header;
    await use(
      stateOf(start.readUInt8(1), header),
      prepend(bytes.subarray(end), { [Symbol.asyncIterator]: () => iterator }),
    );
  } finally {
    await iterator.return?.();
  }
}

function stateOf(format: number, header: Header): ReplicaState {
  const { level, allowance = 0, sessionBase = null, lastUsed = [] } = header;
  const restored = header.sessions.map(([id, owner, floor, answers], at) => {
    const session = new Session<Answer>(ANSWER_FORMAT, id, lastUsed[at] ?? 0, floor, owner);
    for (const [sequence, command, type, text] of answers)
      session.remember(sequence, { type, text, command });
    return session;
  });
  const sessions = new Sessions(ANSWER_FORMAT, restored);
  const results = new ResultsChecksum(header);
  return { format, level, results, allowance, sessionBase, clock: new LogClock(header.clock), sessions };
}

async function readAtLeast(
  iterator: AsyncIterator<Uint8Array>,
  read: Buffer,
  length: number,
): Promise<Buffer> {
  const parts: Uint8Array[] = [read];
  for (let total = read.length; total < length;) {
    const next = await iterator.next();
    if (next.done === true)
      throw unreadable('the snapshot', 'it ends within its header, so it was not written by a replica');
    parts.push(next.value);
    total += next.value.length;
  }
  return Buffer.concat(parts);
}

/**
 * Requests the first chunk immediately. An `async *snapshot()` does not copy its state until that request, and waiting
 * would let further commands be applied while the header is written.
 */
function begun(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  let first: Promise<IteratorResult<Uint8Array>> | null = Promise.resolve(iterator.next()).then((step) =>
    step.value instanceof Uint8Array && step.done !== true ? { value: Buffer.from(step.value) } : step,
  );
  ignoreRejection(first);
  return {
    [Symbol.asyncIterator]: () => ({
      next() {
        const step = first ?? iterator.next();
        first = null;
        return step;
      },
      return: async () => (await iterator.return?.()) ?? { done: true, value: undefined },
    }),
  };
}

async function* prepend(first: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  if (first.length > 0) yield first;
  yield* rest;
}
