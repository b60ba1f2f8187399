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
