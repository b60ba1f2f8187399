import { crc32 } from 'node:zlib';

import { badFrame } from './bytes.ts';

/** The size of the checksum that follows each frame after the handshake. */
export const CHECKSUM_BYTES = 4;

/**
 * Frames up to this size share a slab of memory, because a separate allocation would cost more than encoding them. A
 * queued frame keeps at most one slab alive.
 */
const SHARED_UP_TO_BYTES = 1_024;
const SLAB_BYTES = 16 * 1_024;
let slab = new ArrayBuffer(SLAB_BYTES);
let slabUsed = 0;

/** Memory for a frame, followed by room for its checksum. It is not zeroed, so the caller must write all of it. */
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

/** Writes the checksum after a frame in {@link frameMemory}, and returns the frame. */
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

/**
 * Verifies and strips the checksum that {@link withChecksum} added on the other side. Fails with `bad_frame` if the
 * frame was corrupted.
 */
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
