const LOW = 0x1_0000_0000;

/** Writes a whole number below 2^53 as 64 bits, without the cost of a BigInt. */
export function writeUint53(target: Buffer, value: number, offset: number): void {
  // One range check covers both 32-bit words. The checks in Buffer's methods would take longer than encoding the rest
  // of a short record.
  if (!(value >= 0 && value < LOW * LOW && offset >= 0 && offset + 8 <= target.length))
    throw new RangeError(`cannot write ${value} at ${offset} of ${target.length} bytes`);
  const high = Math.floor(value / LOW);
  for (let at = 0; at < 4; at++) {
    target[offset + at] = value >>> (8 * at);
    target[offset + 4 + at] = high >>> (8 * at);
  }
}

/** Reads a number that {@link writeUint53} wrote. Returns NaN if the value is not a safe integer. */
export function readUint53(source: Buffer, offset: number): number {
  const high = source.readUInt32LE(offset + 4);
  return high >= 0x20_0000 ? Number.NaN : high * LOW + source.readUInt32LE(offset);
}

/**
 * Rounds up to a multiple of eight. Every record begins at such an offset, so that no word of a header is split across
 * two sectors.
 */
export function align8(bytes: number): number {
  return Math.ceil(bytes / 8) * 8;
}

/** A Buffer that shares the memory of `bytes`. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Whether every byte is zero. */
export function isZero(bytes: Uint8Array): boolean {
  return asBuffer(bytes).equals(ZEROS.subarray(0, bytes.byteLength)) || bytes.every((byte) => byte === 0);
}

/** A block of zeros to write from and to compare with. Never written to. */
export const ZEROS: Buffer = Buffer.alloc(1 << 20);
