import { owned } from '@seaworthy/core/internal';

import { Http2Error } from './errors.ts';

/** The connection preface, which every HTTP/2 client sends first (RFC 9113, section 3.4). */
export const PREFACE: Buffer = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

export const FRAME = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const FLAG = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

export const SETTING = {
  headerTable: 1,
  enablePush: 2,
  maxStreams: 3,
  initialWindow: 4,
  maxFrame: 5,
  maxHeaders: 6,
} as const;

export const FRAME_HEADER_BYTES = 9;
/** The maximum payload that this server accepts or sends: the default of SETTINGS_MAX_FRAME_SIZE. */
export const MAX_FRAME_BYTES = 16_384;

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  /** A view of the received bytes. */
  readonly payload: Buffer;
}

/** Splits the received bytes into frames. */
export class FrameReader {
  #rest: Buffer = Buffer.alloc(0);

  /** Throws {@link Http2Error} on a frame that is too long. */
  *read(piece: Buffer): Generator<Frame, void, undefined> {
    const bytes = this.#rest.length === 0 ? piece : Buffer.concat([this.#rest, piece]);
    let at = 0;
    try {
      while (bytes.length - at >= FRAME_HEADER_BYTES) {
        const length = bytes.readUIntBE(at, 3);
        if (length > MAX_FRAME_BYTES)
          throw new Http2Error('frameSize', `a frame of ${length} bytes; the maximum is ${MAX_FRAME_BYTES}`);
        const end = at + FRAME_HEADER_BYTES + length;
        if (end > bytes.length) break;
        const payload = bytes.subarray(at + FRAME_HEADER_BYTES, end);
        const type = bytes[at + 3] as number;
        const flags = bytes[at + 4] as number;
        const stream = bytes.readUInt32BE(at + 5) & 0x7fff_ffff;
        at = end;
        yield { type, flags, stream, payload };
      }
    } finally {
      this.#rest = at === bytes.length ? Buffer.alloc(0) : owned(bytes.subarray(at));
    }
  }
}

export function writeFrameHeader(
  bytes: Buffer,
  at: number,
  length: number,
  type: number,
  flags: number,
  stream: number,
): void {
  bytes.writeUIntBE(length, at, 3);
  bytes[at + 3] = type;
  bytes[at + 4] = flags;
  bytes.writeUInt32BE(stream, at + 5);
}

export function encodeFrame(type: number, flags: number, stream: number, payload: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + payload.length);
  writeFrameHeader(frame, 0, payload.length, type, flags, stream);
  frame.set(payload, FRAME_HEADER_BYTES);
  return frame;
}

/** A payload of big-endian 32-bit integers. */
export function numbers(...values: readonly number[]): Buffer {
  const bytes = Buffer.allocUnsafe(4 * values.length);
  for (const [position, value] of values.entries()) bytes.writeUInt32BE(value, 4 * position);
  return bytes;
}

type Settings = readonly (readonly [setting: number, value: number])[];

export function encodeSettings(settings: Settings): Buffer {
  return encodeFrame(FRAME.settings, 0, 0, encodeSettingValues(settings));
}

/** The payload of a SETTINGS frame. */
export function encodeSettingValues(settings: Settings): Buffer {
  const payload = Buffer.allocUnsafe(6 * settings.length);
  for (const [position, [setting, value]] of settings.entries()) {
    payload.writeUInt16BE(setting, 6 * position);
    payload.writeUInt32BE(value, 6 * position + 2);
  }
  return payload;
}
