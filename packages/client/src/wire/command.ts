import { writeFloat64, writeUint32 } from './numbers.ts';

/**
 * The binary format of a command. The client encodes a command once, and those same bytes are replicated and stored.
 *
 * | offset | bytes | field |
 * |---|---|---|
 * | 0 | 1 | operation, see {@link OPERATION_NUMBERS} |
 * | 1 | 1 | flags: 1 = serializable read, 2 = a `cas` has an expected value, 128 = a server has checked the sender |
 * | 2 | 2 | zero; any other value is refused, and so are unknown flags |
 * | 4 | 4 | sequence number within the session, starting at 1; 0 without a session |
 * | 8 | 8 | log time in milliseconds (float64); a client sends 0, and the leader fills it in |
 * | 16 | 8 | session (a whole number, as float64); 0 = none |
 * | 24 | 4 | floor: the client has received the answers for all lower sequence numbers |
 * | 28 | 4 | length of the key |
 * | 32 | … | key; for `cas`, the length of the expected value (4) and the expected value; the rest is the value |
 *
 * `txn`, `query` and `watch` have their own body in place of the key: see `Transaction` and `WatchRequest`.
 *
 * Integers are little-endian and unsigned.
 */
export const COMMAND_HEADER_BYTES = 32;

/** @internal Where the fields of the header are. */
export const OFFSET = {
  operation: 0,
  flags: 1,
  reserved: 2,
  sequence: 4,
  time: 8,
  session: 16,
  floor: 24,
  keyLength: 28,
} as const;
/** @internal */
export const FLAG_SERIALIZABLE = 1;
/** @internal */
export const FLAG_EXPECTED = 2;
/** @internal */
export const FLAG_CHECKED = 128;

/** The numbers of the operations on the wire and in the log. A number is never reused for another operation. */
export const OPERATION_NUMBERS = {
  'open-session': 1,
  'close-session': 2,
  get: 16,
  put: 17,
  append: 18,
  delete: 19,
  cas: 20,
  txn: 21,
  query: 22,
  watch: 23,
} as const;

export type Operation = keyof typeof OPERATION_NUMBERS;

/** @internal The operations, keyed by their numbers. */
export const OPERATIONS = new Map<number, Operation>(
  Object.entries(OPERATION_NUMBERS).map(([name, number]) => [number, name as Operation]),
);

/** Identifies a command within a session, so that a resent command is not applied twice (thesis §6.3). */
export interface IdempotencyKey {
  readonly session: number;
  readonly sequence: number;
  readonly floor: number;
}

export const NO_SESSION: IdempotencyKey = { session: 0, sequence: 0, floor: 0 };

export type Request =
  | { readonly op: 'open-session' }
  | { readonly op: 'close-session' }
  | { readonly op: 'get'; readonly key: Uint8Array; readonly serializable: boolean }
  | { readonly op: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly op: 'append'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly op: 'delete'; readonly key: Uint8Array }
  | {
      readonly op: 'cas';
      readonly key: Uint8Array;
      /** The value that the key must have; null if the key must not exist. */
      readonly expected: Uint8Array | null;
      readonly value: Uint8Array;
    }
  /** A transaction, encoded by `encodeTransaction`. */
  | { readonly op: 'txn'; readonly body: Uint8Array }
  /** A transaction that changes nothing, and is answered as a read. */
  | { readonly op: 'query'; readonly body: Uint8Array; readonly serializable: boolean }
  /** A watch request, encoded by `encodeWatch`. */
  | { readonly op: 'watch'; readonly body: Uint8Array };

/** A command as decoded; its byte fields are views of the encoded form. */
export interface Command extends IdempotencyKey {
  readonly request: Request;
  /** Log time in milliseconds, as stamped by the leader. */
  readonly time: number;
}

const EMPTY = new Uint8Array(0);

export function encodeCommand(request: Request, idempotencyKey: IdempotencyKey = NO_SESSION): Uint8Array {
  const bytes = new Uint8Array(commandBytes(request));
  writeCommand(request, bytes);
  stampSession(bytes, idempotencyKey);
  return bytes;
}

/** @internal How many bytes an encoded command has. */
export function commandBytes(request: Request): number {
  if ('body' in request) return COMMAND_HEADER_BYTES + request.body.length;
  const key = 'key' in request ? request.key.length : 0;
  const value = 'value' in request ? request.value.length : 0;
  const expected = request.op === 'cas' ? 4 + (request.expected?.length ?? 0) : 0;
  return COMMAND_HEADER_BYTES + key + expected + value;
}

/** @internal Encodes a command, without a session, into a zeroed buffer of exactly its size. */
export function writeCommand(request: Request, bytes: Uint8Array): void {
  bytes[OFFSET.operation] = OPERATION_NUMBERS[request.op];
  bytes[OFFSET.flags] = flagsOf(request);
  if ('body' in request) bytes.set(request.body, COMMAND_HEADER_BYTES);
  if (!('key' in request)) return;
  writeUint32(bytes, OFFSET.keyLength, request.key.length);
  bytes.set(request.key, COMMAND_HEADER_BYTES);
  if (!('value' in request)) return;
  let at = COMMAND_HEADER_BYTES + request.key.length;
  if (request.op === 'cas') {
    const expected = request.expected ?? EMPTY;
    writeUint32(bytes, at, expected.length);
    bytes.set(expected, at + 4);
    at += 4 + expected.length;
  }
  bytes.set(request.value, at);
}

function flagsOf(request: Request): number {
  if ('serializable' in request && request.serializable) return FLAG_SERIALIZABLE;
  if (request.op === 'cas' && request.expected !== null) return FLAG_EXPECTED;
  return 0;
}

/**
 * Writes the session fields into an encoded command, in place. Only the client that encoded the command does this,
 * before it sends the command for the first time. A resent command must have the same bytes.
 */
export function stampSession(encoded: Uint8Array, idempotencyKey: IdempotencyKey): void {
  writeUint32(encoded, OFFSET.sequence, idempotencyKey.sequence);
  writeFloat64(encoded, OFFSET.session, idempotencyKey.session);
  writeUint32(encoded, OFFSET.floor, idempotencyKey.floor);
}

/**
 * Sets the log time of the command that begins at `start`, in place. Only a leader does this, before it appends the command.
 *
 * @internal
 */
export function stampTime(encoded: Uint8Array, milliseconds: number, start = 0): void {
  writeFloat64(encoded, start + OFFSET.time, milliseconds);
}

/** @internal Marks a command as authorized by a server. Servers reject the flag from a client. */
export function stampChecked(encoded: Uint8Array): void {
  encoded[OFFSET.flags] = (encoded[OFFSET.flags] as number) | FLAG_CHECKED;
}

/**
 * The operation of an encoded command, without decoding the rest; undefined if the operation's number is unknown.
 *
 * @internal
 */
export function peekOperation(encoded: Uint8Array): Operation | undefined {
  return encoded.length < COMMAND_HEADER_BYTES
    ? undefined
    : OPERATIONS.get(encoded[OFFSET.operation] as number);
}
