// This list names what a client can make a node keep after a request has ended, and what bounds it. Add an item for
// each new structure whose size depends on requests.
//
// - keys and values: the quota, with the overhead of each key
// - leases and their aliases: the quota, at 768 bytes each; an alias has at most 64 bytes
// - a lease's copies of its keys: the quota
// - aliases of ended leases: the last 10,000
// - locks, elections and their waiters: each is a key with a lease; a waiting call is an open request with a watch
// - history: `--history-bytes`, and half of the unused quota
// - history that watches still need: a fifth of the memory, and less when memory is short
// - cached pages of watch events: 8 MiB, with their encodings
// - journal positions of changes that watches have yet to read: 131,072, of 8 bytes each
// - marks in the versions of busy keys: one for 32 changes of the history; they are freed with it
// - sessions: `--max-sessions`; the lists of a session shrink with its answers
// - answers in sessions: 8 MiB for each session, and a share of the memory for all
// - users, roles, permissions and tokens: their own limit, at the sizes in `machine/access/sizes.ts`
// - names of users and roles, notes of tokens: 128 and 1,000 characters; each copy counts towards that limit
// - the index of a role's permissions: counted with the role; there is none for a user
// - logins: 10,000; they count towards that limit, but are never refused
// - alarms: 256, each a number of 20 digits
// - members: 1,000, with names of 63 characters and host names of 253
// - verified passwords: 1,000 digests
// - passwords that wait for their check: 64, and one check of 32 MiB at a time
// - a connection's credentials: the 32 KiB of request headers; they end with the connection
// - sessions that deduplicate etcd's writes: 256 users
// - rate limits, recent redirects: one small entry for each address, forgotten after 1 s of rest and after 10 s
// - refused origins: 10, until the next period of reports
// - labels of metrics: known methods, operations, error codes and peers; no text from a client
// - events and messages for the console: 4,000 and 2,000, without keys or values
// - spans of traces: 8,192, without keys or values
// - audit log and server log: no queue: a line is written at once, or counted as lost
// - pages of the log for archivers: 4, each of 2 MiB or one entry; the times of the last 65,536 seconds with a write
//   take 1 MiB
// - open backups: 2, which end if the old values that they keep exhaust the memory
// - the Raft log: `--max-log-memory-bytes`
//
// The header of a snapshot holds all users, roles and tokens as JSON. It is written and parsed one item at a time
// (`machine/snapshot/header-json.ts`), and the APIs build their lists of these items while the client reads them.
import { INITIAL_HISTORY, type Settings } from '../machine/entries/settings.ts';
import { DEFAULT_REQUEST_MEMORY_BYTES } from './request-memory.ts';

const MIB = 1_048_576;
/** The memory for Node.js, the code, connections, and uncollected garbage. */
export const RUNTIME_BYTES: number = 128 * MIB;
export const DEFAULT_LOG_MEMORY_BYTES: number = 32 * MIB;
/** By default, the log of a small store grows by this much between two snapshots. */
const DEFAULT_REPLAY_BYTES = 160 * MIB;
/** The store's pages may hold this many bytes of replaced values, however small the store is. */
const SPARE_BYTES = 16 * MIB;
/**
 * The history takes up to this multiple of `historyBytes`. That setting does not count the headers of records, which
 * make up most of the history if keys are tiny.
 */
const HISTORY_FACTOR = 3;
/**
 * The store takes up to this multiple of its contents. Its pages take up to 1.5 times the bytes that they hold, and two
 * sets of pages can exist at once. That happens while a snapshot is restored beside the old state, and while keys are
 * overwritten during the writing of a snapshot.
 */
const STORE_FACTOR = 3;
/**
 * One session may keep 8 MiB of answers, so the limit for all sessions must be high enough not to end such a session.
 */
const MIN_ANSWER_BYTES = 16 * MIB;
const MAX_ANSWER_BYTES = 256 * MIB;
/** A quota of 0 would mean no limit, and a tiny quota would give a store that accepts no writes. */
const MIN_QUOTA_BYTES = 4 * MIB;

/** Users, roles and tokens may take this much without lowering the quota, so that a full store can be administered. */
const ASSURED_ACCESS_BYTES = 8 * MIB;
/** Beyond that, they take their memory from the quota, up to this share of it. */
const ACCESS_SHARE = 1 / 2;
/** The most that they may take on any node. They are objects, so they lengthen the pauses of the garbage collector. */
export const MAX_ACCESS_BYTES: number = 128 * MIB;

/** What a node keeps in memory besides the replicated state. */
export interface NodeBuffers {
  readonly maxRequestMemoryBytes: number;
  readonly maxLogMemoryBytes: number;
  /** This affects memory because a starting node loads the part of its log that it does not know to be committed. */
  readonly snapshotEveryBytes?: number;
}

/** Default buffer sizes for a node with `memoryBytes`; smaller than usual if memory is scarce. */
export function buffersFor(memoryBytes: number): NodeBuffers {
  const part = (divisor: number): number => Math.max(MIB, Math.floor(memoryBytes / divisor));
  return {
    maxRequestMemoryBytes: Math.min(DEFAULT_REQUEST_MEMORY_BYTES, part(16)),
    maxLogMemoryBytes: Math.min(DEFAULT_LOG_MEMORY_BYTES, part(32)),
    ...(part(8) < DEFAULT_REPLAY_BYTES ? { snapshotEveryBytes: part(8) } : {}),
  };
}

/** The memory that a node with `memoryBytes` has left for the replicated state. */
export function stateMemoryOf(memoryBytes: number, buffers: Partial<NodeBuffers>): number {
  const { maxRequestMemoryBytes, maxLogMemoryBytes } = { ...buffersFor(memoryBytes), ...buffers };
  return Math.max(0, Math.floor(memoryBytes - RUNTIME_BYTES - maxRequestMemoryBytes - maxLogMemoryBytes));
}

/**
 * Returns `settings` with the unset limits filled in, assuming that each member has `stateMemory`, and that users, roles
 * and tokens take `accessBytes`.
 */
export function settingsWithin(stateMemory: number, settings: Settings, accessBytes = 0): Settings {
  const { maxAnswerMemoryBytes = answerMemoryOf(stateMemory) } = settings;
  const fitting = Math.max(0, quotaThatFits(stateMemory, settings));
  const whole = Math.max(minQuotaOf(stateMemory), fitting);
  const taken = wholeMebibytes(
    Math.min(whole * ACCESS_SHARE, Math.max(0, accessBytes - ASSURED_ACCESS_BYTES)),
  );
  const pool = settings.historyBytes === undefined ? { historyPoolBytes: Math.max(0, fitting - taken) } : {};
  const filled = { ...pool, ...settings, maxAnswerMemoryBytes };
  if (settings.quotaBytes !== undefined) return filled;
  return { ...filled, quotaBytes: whole - taken, quotaCountsOverhead: true };
}

/**
 * The most memory that users, roles and tokens may take beside keys and leases of `storeBytes`. `wholeQuota` is the
 * quota of a store that has no users, roles or tokens.
 */
export function accessLimitOf(wholeQuota: number, storeBytes: number): number {
  const ofQuota = Math.max(0, Math.min(wholeQuota * ACCESS_SHARE, wholeQuota - storeBytes));
  return Math.min(MAX_ACCESS_BYTES, ASSURED_ACCESS_BYTES + Math.floor(ofQuota));
}

/**
 * Explains why a node with `stateMemory` may run out of memory under `settings` before its store is full. Returns null
 * if the settings fit into the memory.
 */
export function whyNotFitting(stateMemory: number, settings: Settings): string | null {
  const { quotaBytes } = settings;
  const fitting = Math.max(0, quotaThatFits(stateMemory, settings));
  const risk = 'The process may be killed for lack of memory before writes are refused';
  if (quotaBytes === undefined) {
    if (fitting >= minQuotaOf(stateMemory)) return null;
    return `history, requests and the log leave too little memory for keys and values. ${risk}: give it more memory, or lower --history-bytes, --max-request-memory-bytes or --max-log-memory-bytes`;
  }
  if (quotaBytes > 0 && quotaBytes <= fitting) return null;
  const allowed = quotaBytes === 0 ? 'sets no limit' : `allows ${quotaBytes} bytes`;
  return `--max-store-bytes ${allowed}, but the memory of this node has room for ${fitting} bytes. ${risk}: remove the option, lower it, or give the node more memory`;
}

function quotaThatFits(stateMemory: number, settings: Settings): number {
  const { historyBytes = INITIAL_HISTORY.historyBytes, maxAnswerMemoryBytes = answerMemoryOf(stateMemory) } =
    settings;
  const left = stateMemory - HISTORY_FACTOR * historyBytes - SPARE_BYTES - maxAnswerMemoryBytes;
  return wholeMebibytes(left / STORE_FACTOR);
}

function minQuotaOf(stateMemory: number): number {
  return Math.max(MIN_QUOTA_BYTES, wholeMebibytes(stateMemory / 16));
}

function answerMemoryOf(stateMemory: number): number {
  return Math.min(MAX_ANSWER_BYTES, Math.max(MIN_ANSWER_BYTES, wholeMebibytes(stateMemory / 16)));
}

function wholeMebibytes(bytes: number): number {
  return Math.floor(bytes / MIB) * MIB;
}
