// The connections and frames of the peer protocol, version 2.
//
// Numbers are big-endian. `u53` is an integer below 2^53 in eight bytes. A body of the type JSON is an object in UTF-8,
// and is at most `maxHeaderBytes` long. This limit and the others that the protocol names are in `../limits.ts`. Any
// violation of this protocol closes the connection with the WebSocket close code 4400.
//
// The node that opens a connection is the dialler, and the other node is the acceptor. The dialler requests a WebSocket
// (RFC 6455, version 13, no extensions, no subprotocol) at one of these paths:
//
// - `/raft/v1/messages`: Raft messages from the dialler to the acceptor. The acceptor only sends its part of the
//   handshake;
// - `/raft/v1/snapshot`: one snapshot from the dialler to the acceptor, and the reply;
// - `/raft/v1/question`: one request outside Raft (the transport's `ask`), and the reply. A transport without an
//   `answer` hook lacks this path (HTTP 404).
//
// If a node's transport is open but has not been started, the node closes connections to the first two paths with 4503,
// before the handshake.
//
// The last part of the path names the connection's _channel_. Every WebSocket message, called a _frame_ below, is
// binary. Its first byte is the kind, and the column "on" gives the channels that carry it:
//
//   kind         byte  body                                 on                  sent by
//   `greeting`   0x01  JSON                                 all                 both
//   `proof`      0x02  32 bytes                             all                 both
//   `messages`   0x10  one or more of: u32 length, message  messages            dialler
//   `notice`     0x11  any JSON value                       messages            dialler
//   `keepalive`  0x12  empty                                messages            dialler
//   `redial`     0x13  empty                                messages            dialler
//   `offer`      0x20  JSON                                 snapshot            dialler
//   `chunk`      0x21  bytes of the snapshot                snapshot            dialler
//   `end`        0x22  u53: bytes of all chunks             snapshot            dialler
//   `abort`      0x23  JSON: `reason`                       snapshot            dialler
//   `credit`     0x24  u53: bytes allowed since the offer   snapshot            acceptor
//   `stored`     0x25  empty                                snapshot            acceptor
//   `refused`    0x26  JSON: `reason`, `retryable`          snapshot, question  acceptor
//   `accepted`   0x27  u53: bytes the acceptor already has  snapshot            acceptor
//   `question`   0x30  any JSON value                       question            dialler
//   `answer`     0x31  any JSON value                       question            acceptor
//
// After the handshake both sides may send pings (RFC 6455 §5.5.2). A ping can be stuck behind a long frame, so a
// receiver takes any arriving bytes as a sign of life, even in the middle of a frame.
import type { Message } from '@seaworthy/core';

import { badFrame, ByteReader, ByteWriter } from './bytes.ts';
import { finishFrame, frameMemory } from './checksum.ts';
import { encodedMessageSize, itemsOf, MAX_ITEMS_PER_FRAME, readMessage, writeMessage } from './message.ts';

/**
 * The version of the protocol between two nodes. It does not cover the format of individual messages, which carry their
 * own version.
 */
export const PROTOCOL_VERSION = 2;

/** The first byte of every WebSocket frame. */
const FRAME = {
  greeting: 0x01,
  proof: 0x02,
  messages: 0x10,
  notice: 0x11,
  keepalive: 0x12,
  redial: 0x13,
  offer: 0x20,
  chunk: 0x21,
  end: 0x22,
  abort: 0x23,
  credit: 0x24,
  stored: 0x25,
  refused: 0x26,
  accepted: 0x27,
  question: 0x30,
  answer: 0x31,
} as const;

export type FrameKind = keyof typeof FRAME;

const KIND = new Map(Object.entries(FRAME).map(([kind, number]) => [number as number, kind as FrameKind]));

/** The bytes that {@link encodeMessages} adds for each message. */
export const PER_MESSAGE_BYTES = 4;
/** The bytes that {@link encodeMessages} adds for the frame. */
export const PER_FRAME_BYTES = 1;

/** Returns the kind of a frame, and a view of its body. */
export function openFrame(frame: Uint8Array): { readonly kind: FrameKind; readonly body: Uint8Array } {
  const number = frame[0];
  const kind = number === undefined ? undefined : KIND.get(number);
  if (kind === undefined) throw badFrame(`unknown kind of frame ${number ?? '(empty)'}`);
  return { kind, body: new Uint8Array(frame.buffer, frame.byteOffset + 1, frame.byteLength - 1) };
}

/** Builds a frame of the given kind from a body. */
export function buildFrame(kind: FrameKind, body: Uint8Array): Uint8Array {
  const frame = frameMemory(1 + body.byteLength);
  frame[0] = FRAME[kind];
  frame.set(body, 1);
  return finishFrame(frame);
}

/** Puts several messages into one frame, copying each payload exactly once. */
export function encodeMessages(messages: readonly Message[]): Uint8Array {
  const sizes = messages.map(encodedMessageSize);
  const bytes = sizes.reduce((total, size) => total + PER_MESSAGE_BYTES + size, PER_FRAME_BYTES);
  const writer = new ByteWriter(bytes, frameMemory(bytes));
  writer.u8(FRAME.messages);
  for (let place = 0; place < messages.length; place++) {
    writer.u32(sizes[place] as number);
    writeMessage(writer, messages[place] as Message);
  }
  return finishFrame(writer.finish());
}

/**
 * Decodes the messages in the body of a frame. Their payloads are views of `body`. If any message is malformed, the
 * whole call fails with `bad_frame`.
 */
export function decodeMessages(body: Uint8Array): readonly Message[] {
  const reader = new ByteReader(body);
  const messages: Message[] = [];
  let maxItems = MAX_ITEMS_PER_FRAME;
  do {
    const message = readMessage(reader.part(reader.u32()), maxItems);
    maxItems -= itemsOf(message);
    messages.push(message);
  } while (reader.remaining > 0);
  return messages;
}

/** A frame whose body is one number below 2^53. */
export function buildNumberFrame(kind: 'accepted' | 'credit' | 'end', value: number): Uint8Array {
  const writer = new ByteWriter(9, frameMemory(9));
  writer.u8(FRAME[kind]);
  writer.u53(value);
  return finishFrame(writer.finish());
}

/** Reads the body of a frame that {@link buildNumberFrame} built. */
export function readNumberBody(body: Uint8Array): number {
  const reader = new ByteReader(body);
  const value = reader.u53();
  reader.finish();
  return value;
}
