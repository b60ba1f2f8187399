/**
 * Little-endian numbers at any offset of a byte array. One shared view, because a `DataView` per
 * command would cost more than decoding all its fields.
 */
const scratchView = new DataView(new ArrayBuffer(8));

export function readUint32(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
  return low + (bytes[at + 3] as number) * 0x1_00_00_00;
}

export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function readFloat64(bytes: Uint8Array, at: number): number {
  scratchView.setUint32(0, readUint32(bytes, at), true);
  scratchView.setUint32(4, readUint32(bytes, at + 4), true);
  return scratchView.getFloat64(0, true);
}

export function writeFloat64(bytes: Uint8Array, at: number, value: number): void {
  scratchView.setFloat64(0, value, true);
  writeUint32(bytes, at, scratchView.getUint32(0, true));
  writeUint32(bytes, at + 4, scratchView.getUint32(4, true));
}
