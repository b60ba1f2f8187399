import { WireError } from './errors.ts';
import type { Limits } from './limits.ts';
import { readUint32, writeUint32 } from './numbers.ts';
import { answerBytes, writeAnswer, type Answer } from './reply.ts';

/**
 * The native protocol consists of binary WebSocket messages at {@link NATIVE_PATH}, with the sub-protocol {@link
 * NATIVE_PROTOCOL}. The first byte of a frame gives its kind. Requests or replies follow one another to the end of the
 * frame. Each has an id (4 bytes, chosen by the client, unique among its open requests), a length (4 bytes) and a
 * payload of that length. Replies come in any order. The server sends the first message, a {@link Welcome} as JSON.
 * Integers are little-endian and unsigned.
 */
export const NATIVE_PATH = '/v1/native';
export const NATIVE_PROTOCOL = 'seaworthy.v1';

export const FRAME_REQUESTS = 0x01;
/**
 * A one-byte frame with which a client that cannot reach the leader asks this server to forward its writes. The request
 * is valid for as long as the same node leads. After that, writes fail with `not_leader`, because the client may be
 * able to reach the next leader directly.
 */
export const FRAME_FORWARD = 0x02;
/** Items that carry the `TraceContext` of upcoming requests with the same ids. */
export const FRAME_TRACES = 0x03;
export const FRAME_WELCOME = 0x81;
export const FRAME_REPLIES = 0x82;

/** The first message from a server. */
export interface Welcome {
  readonly node: string;
  readonly cluster: string;
  /**
   * Chosen at random when the cluster was created, so it differs between clusters with the same name. Absent if
   * the server does not know its cluster yet, or if the cluster's data has no identity.
   */
  readonly identity?: string;
  /**
   * The revision at which the cluster continued after a restore or recovery; absent if there was
   * none.
   */
  readonly floor?: number;
  /** The client URLs of the other members, as far as they are known. */
  readonly memberUrls?: readonly string[];
  readonly leader: string | null;
  /** The leader's address for clients, where known. Servers that omit the field do not support {@link FRAME_FORWARD}. */
  readonly leaderUrl?: string | null;
  /** Whether the server takes part in traces, and so knows {@link FRAME_TRACES}. */
  readonly traces?: boolean;
  /** Whether a client may pause and resume its watches. */
  readonly pausesWatches?: boolean;
  /** Whether the server's readiness checks pass. A client moves to a nearby follower only if this is true. */
  readonly ready?: boolean;
  readonly limits: Limits;
}

/** One request or reply within a frame. `bytes` is a view of the frame. */
export interface Item {
  readonly id: number;
  readonly bytes: Uint8Array;
}

export const ITEM_HEADER_BYTES = 8;

/** Encodes requests or replies into one frame, allocated by `memory`. */
export function encodeItems(
  kind: typeof FRAME_REQUESTS | typeof FRAME_TRACES | typeof FRAME_REPLIES,
  items: readonly Item[],
  memory?: (length: number) => Uint8Array,
): Uint8Array {
  let length = 1;
  for (const item of items) length += ITEM_HEADER_BYTES + item.bytes.length;
  const frame = memory?.(length) ?? new Uint8Array(length);
  frame[0] = kind;
  let at = 1;
  for (const { id, bytes } of items) {
    at = writeHeader(frame, at, id, bytes.length);
    frame.set(bytes, at);
    at += bytes.length;
  }
  return frame;
}

/** @internal A reply that is to be sent: an answer, or a refusal encoded by {@link encodeRefusal}. */
export type OutgoingReply =
  | { readonly id: number; readonly answer: Answer }
  | { readonly id: number; readonly answer: null; readonly refusal: Uint8Array };

/** @internal Bytes that a reply takes in a frame. */
export function replyBytes(reply: OutgoingReply): number {
  return ITEM_HEADER_BYTES + contentBytes(reply);
}

function contentBytes(reply: OutgoingReply): number {
  return reply.answer === null ? reply.refusal.length : answerBytes(reply.answer);
}

/**
 * Encodes replies directly into one frame. `memory` allocates the frame, which need not be zeroed.
 *
 * @internal
 */
export function encodeReplies(
  replies: readonly OutgoingReply[],
  memory?: (length: number) => Uint8Array,
): Uint8Array {
  let length = 1;
  for (const reply of replies) length += replyBytes(reply);
  const frame = memory?.(length) ?? new Uint8Array(length);
  frame[0] = FRAME_REPLIES;
  let at = 1;
  for (const reply of replies) {
    const content = contentBytes(reply);
    at = writeHeader(frame, at, reply.id, content);
    if (reply.answer === null) frame.set(reply.refusal, at);
    else writeAnswer(reply.answer, frame, at);
    at += content;
  }
  return frame;
}

/** Returns where the item's bytes begin. */
function writeHeader(frame: Uint8Array, at: number, id: number, length: number): number {
  writeUint32(frame, at, id);
  writeUint32(frame, at + 4, length);
  return at + ITEM_HEADER_BYTES;
}

/**
 * Splits a frame of {@link FRAME_REQUESTS} or {@link FRAME_REPLIES} into its items. Throws {@link WireError} if the
 * frame is malformed.
 */
export function decodeItems(frame: Uint8Array): Item[] {
  // Views of a plain array cost less than those of a Node buffer.
  const { buffer, byteOffset } = frame;
  const items: Item[] = [];
  forEachItem(frame, (id, start, end) =>
    items.push({ id, bytes: new Uint8Array(buffer, byteOffset + start, end - start) }),
  );
  return items;
}

/**
 * Calls `take` with the id and the offsets of each request or reply in a frame. Throws {@link WireError} if the frame
 * is malformed.
 *
 * @internal
 */
export function forEachItem(frame: Uint8Array, take: (id: number, start: number, end: number) => void): void {
  let at = 1;
  while (at < frame.length) {
    if (at + ITEM_HEADER_BYTES > frame.length)
      throw new WireError('invalid_request', 'the frame ends within an item header');
    const id = readUint32(frame, at);
    const start = at + ITEM_HEADER_BYTES;
    const end = start + readUint32(frame, at + 4);
    if (end > frame.length)
      throw new WireError('invalid_request', 'an item reaches beyond the end of its frame');
    take(id, start, end);
    at = end;
  }
}

/** @internal */
export function encodeWelcome(welcome: Welcome): Uint8Array {
  const json = new TextEncoder().encode(JSON.stringify(welcome));
  const frame = new Uint8Array(1 + json.length);
  frame[0] = FRAME_WELCOME;
  frame.set(json, 1);
  return frame;
}

/** Reads a welcome. Throws {@link WireError} if it is not one. */
export function decodeWelcome(frame: Uint8Array): Welcome {
  if (frame[0] !== FRAME_WELCOME)
    throw new WireError('invalid_request', 'the server did not begin with a welcome');
  let parsed: unknown;
  try {
    parsed = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(frame.subarray(1)));
  } catch {
    throw new WireError('invalid_request', 'the welcome is not JSON');
  }
  if (!isWelcome(parsed))
    throw new WireError('invalid_request', 'the welcome lacks a valid node, cluster, leader or limits');
  return parsed;
}

function isWelcome(value: unknown): value is Welcome {
  if (typeof value !== 'object' || value === null) return false;
  const { node, cluster, leader, leaderUrl = null, limits } = value as Record<string, unknown>;
  const { floor = 0, memberUrls = [] } = value as Record<string, unknown>;
  if (!Number.isSafeInteger(floor)) return false;
  if (!Array.isArray(memberUrls) || !memberUrls.every((url) => typeof url === 'string')) return false;
  if (typeof node !== 'string' || typeof cluster !== 'string') return false;
  if (![leader, leaderUrl].every((name) => name === null || typeof name === 'string')) return false;
  if (typeof limits !== 'object' || limits === null) return false;
  const fields = limits as Record<string, unknown>;
  return ['keyBytes', 'valueBytes', 'frameBytes', 'inFlight'].every(
    (name) => Number.isSafeInteger(fields[name]) && (fields[name] as number) > 0,
  );
}
