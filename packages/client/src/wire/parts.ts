/**
 * A browser's WebSocket reports nothing until a message is complete, so a page cannot tell a slow link from a dead
 * server. A client that offers this additional sub-protocol receives long frames in parts. The server never selects
 * this sub-protocol.
 *
 * @internal
 */
export const PARTS_PROTOCOL = 'seaworthy.parts';

/**
 * @internal A message that carries the next bytes of a frame. An empty part signals that the server is still receiving
 * a message from the client.
 */
export const FRAME_PART = 0x83;
const FRAME_LAST_PART = 0x84;
/** At 1 Mbit/s, a part takes 66 ms. */
const PART_BYTES = 8_192;

/** @internal The messages that carry `frame`. */
export function splitFrame(frame: Uint8Array): Uint8Array[] {
  if (frame.length <= PART_BYTES) return [frame];
  const parts: Uint8Array[] = [];
  for (let at = 0; at < frame.length; at += PART_BYTES) {
    const bytes = frame.subarray(at, at + PART_BYTES);
    const part = new Uint8Array(1 + bytes.length);
    part[0] = at + PART_BYTES < frame.length ? FRAME_PART : FRAME_LAST_PART;
    part.set(bytes, 1);
    parts.push(part);
  }
  return parts;
}

/** Reassembles frames from the messages of one connection. */
export class FrameJoiner {
  readonly #parts: Uint8Array[] = [];

  /** Adds a message. Returns the frame once it is complete, and null if more parts must follow. */
  add(message: Uint8Array): Uint8Array | null {
    if (message[0] !== FRAME_PART && message[0] !== FRAME_LAST_PART) return message;
    if (message.length > 1) this.#parts.push(message.subarray(1));
    if (message[0] === FRAME_PART) return null;
    const frame = new Uint8Array(this.#parts.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const part of this.#parts.splice(0)) {
      frame.set(part, at);
      at += part.length;
    }
    return frame;
  }
}
