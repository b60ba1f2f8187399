/**
 * The first byte of a batch, which is an entry that holds several commands. Each command is stored as its length (4
 * bytes, little-endian) followed by its bytes. Only servers write batches. In a client's request, this byte counts as
 * an unknown operation.
 */
const BATCH_OPERATION = 0xf1;
export const LENGTH_BYTES = 4;

export function encodeBatch(commands: readonly Uint8Array[]): Uint8Array {
  const bytes = commands.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 1);
  const batch = Buffer.allocUnsafeSlow(bytes);
  batch[0] = BATCH_OPERATION;
  let at = 1;
  for (const command of commands) {
    at = batch.writeUInt32LE(command.length, at);
    batch.set(command, at);
    at += command.length;
  }
  return batch;
}

export function isBatch(entry: Uint8Array): boolean {
  return entry[0] === BATCH_OPERATION;
}

/** The start and end offsets of a batch's commands, alternating. Null if the commands do not fill the batch exactly. */
export function boundsOf(batch: Uint8Array): number[] | null {
  const view = new DataView(batch.buffer, batch.byteOffset, batch.byteLength);
  const bounds: number[] = [];
  let at = 1;
  while (at + LENGTH_BYTES <= batch.length) {
    const start = at + LENGTH_BYTES;
    at = start + view.getUint32(at, true);
    if (at > batch.length) return null;
    bounds.push(start, at);
  }
  return at === batch.length ? bounds : null;
}
