import { ERROR_CODES, isRetryable, WireError, type ErrorCode } from './errors.ts';
import { readFloat64, readUint32, writeFloat64, writeUint32 } from './numbers.ts';

/** A key's value and its revisions. */
export interface KeyState {
  readonly value: Uint8Array;
  /** The store's revision when the key was created. */
  readonly createRevision: number;
  /** The store's revision at the last change of the key. */
  readonly modRevision: number;
  /** The number of changes since the key was created, from 1. */
  readonly version: number;
}

/** The answer to a request that was carried out. */
export interface Answer {
  /**
   * The meaning depends on the operation. For `put`, `append`, `open-session` and `close-session` it is always true.
   * For `delete` and `get`, it says whether the key existed. For `cas`, it says whether the key matched. For `txn` and
   * `query`, it says whether the comparisons held.
   */
  readonly succeeded: boolean;
  /** The revision of this change, or the store's revision at the time of the read or refusal. */
  readonly revision: number;
  /**
   * For a `get`, and for a `cas` that did not match, the key's current state, or null if the key does not exist. Null
   * in all other answers.
   */
  readonly current: KeyState | null;
  /** `open-session`: the new session. `get`: the key's lease plus one, or 0 if it is not reported. Otherwise 0. */
  readonly session: number;
  /**
   * The encoded result. Decode it with `decodeOutcomes` for `txn` and `query`, and with `decodeChanges` for `watch`.
   */
  readonly result?: Uint8Array;
}

/** The reply to a request that was not carried out, or whose outcome is unknown. */
export interface ErrorReply {
  readonly code: ErrorCode;
  readonly message: string;
  /** With `not_leader`: the current leader, where known. */
  readonly leader: string | null;
  /** With `not_leader`: that node's address for clients, where known. */
  readonly leaderUrl: string | null;
  /** With `compacted`: the first revision that can still be read. */
  readonly since?: number;
}

export type Reply =
  { readonly ok: true; readonly answer: Answer } | { readonly ok: false; readonly refusal: ErrorReply };

/**
 * An answer on the wire consists of:
 * - the status 0 (1 byte)
 * - flags (1 byte): bit 0 is `succeeded`, bit 1 means that `current` is present, and bit 2 means that `result` is
 *   present
 * - the version (its high 2 bytes, then its low 4 bytes)
 * - revision, createRevision, modRevision and session (8 bytes each, float64)
 * - the value or the result, up to the end
 *
 * A refusal consists of the status 1, three zero bytes, and JSON up to the end. Integers are little-endian.
 */
export const ANSWER_HEADER_BYTES = 40;
const REFUSAL_HEADER_BYTES = 4;
const VERSION_HIGH = 2 ** 32;
const FLAG_SUCCEEDED = 1;
const FLAG_CURRENT = 2;
const FLAG_RESULT = 4;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

/** @internal */
export function encodeAnswer(answer: Answer): Uint8Array {
  const bytes = new Uint8Array(answerBytes(answer));
  writeAnswer(answer, bytes, 0);
  return bytes;
}

/** How many bytes an encoded answer has. */
export function answerBytes({ current, result }: Answer): number {
  return ANSWER_HEADER_BYTES + ((result ?? current?.value)?.length ?? 0);
}

/** Writes an answer at offset `at` of `bytes`, which need not be zeroed. */
export function writeAnswer(
  { succeeded, revision, current, session, result }: Answer,
  bytes: Uint8Array,
  at: number,
): void {
  for (let zeroed = 0; zeroed < ANSWER_HEADER_BYTES; zeroed++) bytes[at + zeroed] = 0;
  bytes[at + 1] = (succeeded ? FLAG_SUCCEEDED : 0) | (current === null ? 0 : FLAG_CURRENT);
  writeFloat64(bytes, at + 8, revision);
  if (session !== 0) writeFloat64(bytes, at + 32, session);
  if (result !== undefined) {
    bytes[at + 1] = (succeeded ? FLAG_SUCCEEDED : 0) | FLAG_RESULT;
    bytes.set(result, at + ANSWER_HEADER_BYTES);
    return;
  }
  if (current === null) return;
  const high = Math.floor(current.version / VERSION_HIGH);
  bytes[at + 2] = high;
  bytes[at + 3] = high >>> 8;
  writeUint32(bytes, at + 4, current.version);
  writeFloat64(bytes, at + 16, current.createRevision);
  writeFloat64(bytes, at + 24, current.modRevision);
  bytes.set(current.value, at + ANSWER_HEADER_BYTES);
}

/** @internal */
export function encodeRefusal(refusal: ErrorReply): Uint8Array {
  const json = encoder.encode(JSON.stringify(refusal));
  const bytes = new Uint8Array(REFUSAL_HEADER_BYTES + json.length);
  bytes[0] = 1;
  bytes.set(json, REFUSAL_HEADER_BYTES);
  return bytes;
}

/**
 * Reads a reply from `start` to `end` of `bytes`; byte fields are views of `bytes`. Throws {@link WireError} if it is
 * malformed.
 */
export function decodeReply(bytes: Uint8Array, start = 0, end: number = bytes.length): Reply {
  const status = start < end ? bytes[start] : undefined;
  if (status === 0) return { ok: true, answer: decodeAnswer(bytes, start, end) };
  if (status === 1) return { ok: false, refusal: decodeRefusal(bytes.subarray(start, end)) };
  throw new WireError('invalid_request', `a reply has status 0 or 1, this has ${status ?? 'none'}`);
}

function decodeAnswer(bytes: Uint8Array, start: number, end: number): Answer {
  const length = end - start;
  if (length < ANSWER_HEADER_BYTES) {
    throw new WireError(
      'invalid_request',
      `an answer has at least ${ANSWER_HEADER_BYTES} bytes, this has ${length}`,
    );
  }
  const flags = bytes[start + 1] as number;
  const hasResult = (flags & FLAG_RESULT) !== 0;
  if ((flags & ~(FLAG_SUCCEEDED | FLAG_CURRENT | FLAG_RESULT)) !== 0 || (hasResult && flags >= 6))
    throw new WireError('invalid_request', `an answer with flags ${flags} means nothing`);
  const found = (flags & FLAG_CURRENT) !== 0;
  if (!found && !hasResult && length > ANSWER_HEADER_BYTES)
    throw new WireError('invalid_request', 'an answer without a current value ends with its header');
  const succeeded = (flags & FLAG_SUCCEEDED) !== 0;
  const revision = wholeAt(bytes, start + 8);
  const current = found ? decodeKeyState(bytes, start, end) : null;
  const session = wholeAt(bytes, start + 32);
  if (!hasResult) return { succeeded, revision, current, session };
  return { succeeded, revision, current, session, result: bytes.subarray(start + ANSWER_HEADER_BYTES, end) };
}

function decodeKeyState(bytes: Uint8Array, start: number, end: number): KeyState {
  return {
    value: bytes.subarray(start + ANSWER_HEADER_BYTES, end),
    createRevision: wholeAt(bytes, start + 16),
    modRevision: wholeAt(bytes, start + 24),
    version: (readUint32(bytes, start) >>> 16) * VERSION_HIGH + readUint32(bytes, start + 4),
  };
}

function wholeAt(bytes: Uint8Array, offset: number): number {
  const value = readFloat64(bytes, offset);
  if (!Number.isSafeInteger(value) || value < 0)
    throw new WireError('invalid_request', `revisions and sessions are whole numbers from 0, not ${value}`);
  return value;
}

function decodeRefusal(bytes: Uint8Array): ErrorReply {
  let parsed: unknown;
  try {
    parsed = JSON.parse(decoder.decode(bytes.subarray(REFUSAL_HEADER_BYTES)));
  } catch {
    throw new WireError('invalid_request', 'a refusal carries JSON');
  }
  const fields = (typeof parsed === 'object' && parsed !== null ? parsed : {}) as Record<string, unknown>;
  // Some servers send the code as `exactCode`, beside a more general `code`.
  const find = (name: string): ErrorCode | undefined => ERROR_CODES.find((known) => known === fields[name]);
  const code = find('exactCode') ?? find('code');
  const text = (value: unknown): string | null => (typeof value === 'string' ? value : null);
  return {
    code: code ?? 'internal',
    message: text(fields['message']) ?? `the server refused with code ${String(fields['code'])}`,
    leader: text(fields['leader']),
    leaderUrl: text(fields['leaderUrl']),
    ...(Number.isSafeInteger(fields['since']) ? { since: fields['since'] as number } : {}),
  };
}

/** Whether the same request may be sent again, to this server or another, without any risk of applying it twice. */
export function isRefusalRetryable(refusal: ErrorReply): boolean {
  return isRetryable(refusal.code);
}
