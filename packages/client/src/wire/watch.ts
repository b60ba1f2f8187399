import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { commandBytes, encodeCommand } from './command.ts';
import { WireError } from './errors.ts';
import type { Limits } from './limits.ts';
import { writeFloat64 } from './numbers.ts';
import { readItem, writeItem, type KeyItem, type ReadItem } from './outcome.ts';
import { readRange, writeRange, type KeyRange } from './transaction.ts';

/**
 * Requests the changes of a range. The server answers as soon as there are any, and at the latest
 * after `waitMs`. To keep watching, the client either sends a new request from the next revision
 * (long polling) or sets `stays` (streaming). Either way, the server buffers nothing for a slow
 * client.
 */
export interface WatchRequest {
  readonly range: KeyRange;
  /** The first revision whose changes are wanted. */
  readonly since: number;
  readonly waitMs: number;
  /** Whether each change includes the key's previous state. */
  readonly previous: boolean;
  readonly only: 'all' | 'puts' | 'deletes';
  /**
   * Whether the watch stays open, so that each answer with `succeeded` is followed by another answer. The watch ends
   * with a refusal, or when the client sends a second request with the same id and an empty body.
   */
  readonly stays?: boolean;
}

export interface KeyChange<Item = KeyItem> {
  /** The key after the change. A deleted key has version 0 and an empty value. */
  readonly item: Item;
  /** The key before the change; null if it did not exist, or was not requested. */
  readonly previous: Item | null;
}

/** All changes of a range up to the revision of the answer. The changes of one revision are never split. */
export type Changes = readonly KeyChange[];

const ONLY = ['all', 'puts', 'deletes'] as const;
const ONLY_MASK = 3;
const PREVIOUS = 4;
const STAYS = 8;
const SINCE_BYTES = 8;

export function encodeWatch({
  range,
  since,
  waitMs,
  previous,
  only,
  stays = false,
}: WatchRequest): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(ONLY.indexOf(only) + (previous ? PREVIOUS : 0) + (stays ? STAYS : 0));
  writeRange(writer, range);
  writer.uint(waitMs);
  writer.float(since);
  // Copies the bytes, because a watch keeps its request for a long time, and the writer's output may be part of a
  // shared slab.
  return writer.finish().slice();
}

/** @internal The command that pauses or resumes the open watch with the same request id. */
export function encodePause(isPaused: boolean): Uint8Array {
  return encodeCommand({ op: 'watch', body: Uint8Array.of(isPaused ? 1 : 0) });
}

/** @internal The argument of {@link encodePause}, or null for any other `watch` command. */
export function pauseIn(command: Uint8Array): boolean | null {
  const flag = command.at(-1) as number;
  const hasOneByte = command.length === commandBytes({ op: 'watch', body: command.subarray(-1) });
  return hasOneByte && flag <= 1 ? flag === 1 : null;
}

/** @internal Sets the start revision of an encoded watch command, in place. */
export function restampWatch(encoded: Uint8Array, since: number): void {
  writeFloat64(encoded, encoded.length - SINCE_BYTES, since);
}

/** @internal Throws {@link WireError} if it is malformed or beyond `limits`. */
export function decodeWatch(bytes: Uint8Array, limits?: Limits): WatchRequest {
  const reader = new ByteReader(bytes);
  const kind = reader.byte();
  const only = ONLY[kind & ONLY_MASK];
  if (only === undefined || kind >= 2 * STAYS)
    throw new WireError('invalid_request', 'an unknown kind of watch');
  const [range, waitMs, since] = [readRange(reader, limits), reader.uint(), reader.float()];
  if (!Number.isSafeInteger(since) || since < 0 || Object.is(since, -0))
    throw new WireError('invalid_request', 'a watch begins at a whole revision');
  reader.end();
  const previous = (kind & PREVIOUS) !== 0;
  return { range, since, waitMs, previous, only, ...((kind & STAYS) === 0 ? {} : { stays: true }) };
}

/**
 * @internal Encoded changes can be concatenated, so that the replies to many watches share the same
 *   pieces.
 */
export function encodeChange({ item, previous }: KeyChange): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(previous === null ? 0 : 1);
  writeItem(writer, item);
  if (previous !== null) writeItem(writer, previous);
  return writer.finish();
}

/** Reads changes; byte fields are views. Throws {@link WireError} if they are malformed. */
export function decodeChanges(bytes: Uint8Array): Changes {
  return decodeChangesWith(bytes, readItem);
}

/** @internal */
export function decodeChangesWith<Item>(bytes: Uint8Array, read: ReadItem<Item>): readonly KeyChange<Item>[] {
  const reader = new ByteReader(bytes);
  const changes: KeyChange<Item>[] = [];
  while (!reader.isAtEnd) changes.push(readChange(reader, read));
  return changes;
}

/** @internal Decodes changes one at a time. */
export function* decodeChangesLazily(bytes: Uint8Array): Generator<KeyChange, void, undefined> {
  for (const reader = new ByteReader(bytes); !reader.isAtEnd;) yield readChange(reader, readItem);
}

function readChange<Item>(reader: ByteReader, read: ReadItem<Item>): KeyChange<Item> {
  const hasPrevious = reader.byte() === 1;
  return { item: read(reader), previous: hasPrevious ? read(reader) : null };
}
