import { crc32 } from 'node:zlib';

import { badFrame } from './bytes.ts';

/** Stands behind each frame on connections whose sides have agreed on it. */
export const CHECKSUM_BYTES = 4;

/** Memory of its own costs a short frame more than all its encoding. One that waits keeps no more than a slab alive. */
const SHARED_UP_TO_BYTES = 1_024;
const SLAB_BYTES = 16 * 1_024;
let slab = new ArrayBuffer(SLAB_BYTES);
let slabUsed = 0;

/**
 * Memory for a frame, and right behind it for its checksum. Holds anything until all of it is written, which is less work than
 * zeros that are never read.
 */
export function frameMemory(bytes: number): Uint8Array {
  const whole = bytes + CHECKSUM_BYTES;
  if (whole > SHARED_UP_TO_BYTES) return new Uint8Array(Buffer.allocUnsafeSlow(whole).buffer, 0, bytes);
  if (slabUsed + whole > SLAB_BYTES) {
    slab = new ArrayBuffer(SLAB_BYTES);
    slabUsed = 0;
  }
  slabUsed += whole;
  return new Uint8Array(slab, slabUsed - whole, bytes);
}

/** Writes the checksum behind a frame in {@link frameMemory}, and gives the frame. */
export function finishFrame(frame: Uint8Array): Uint8Array {
  const checksum = crc32(frame);
  const whole = withChecksum(frame);
  for (let at = 0; at < CHECKSUM_BYTES; at++) whole[frame.byteLength + at] = checksum >>> (24 - 8 * at);
  return frame;
}

/** A finished frame together with its checksum. */
export function withChecksum(frame: Uint8Array): Uint8Array {
  return new Uint8Array(frame.buffer, frame.byteOffset, frame.byteLength + CHECKSUM_BYTES);
}

/** The frame in what {@link withChecksum} gave on the other side. Fails with `bad_frame` where it is not what was sent. */
export function checkedFrame(whole: Uint8Array): Uint8Array {
  const bytes = whole.byteLength - CHECKSUM_BYTES;
  if (bytes < 0) throw badFrame('a frame without a checksum');
  const frame = new Uint8Array(whole.buffer, whole.byteOffset, bytes);
  const checksum = crc32(frame);
  for (let at = 0; at < CHECKSUM_BYTES; at++)
    if (whole[bytes + at] !== ((checksum >>> (24 - 8 * at)) & 0xff))
      throw badFrame('a frame was corrupted in transit: its checksum does not match');
  return frame;
}
