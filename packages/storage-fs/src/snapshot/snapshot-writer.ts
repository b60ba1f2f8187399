import type { SnapshotMeta } from '@seaworthy/core';

import { attempt, StorageError } from '../errors.ts';
import type { FileHandle } from '../file-system/file-system.ts';
import {
  CHUNK_BYTES,
  encodeChunkHeader,
  encodeSnapshotFooter,
  encodeSnapshotHeader,
} from './snapshot-format.ts';

/**
 * How many bytes are synced at a time. One large sync at the end would delay the syncs of the log for as long as it
 * takes.
 */
const SYNC_BYTES = 4 * 1024 * 1024;

/** Runs a sync, and notes how long it took. */
export type MeasureSync = (sync: () => Promise<void>) => Promise<void>;

/** Writes one snapshot to an open file, front to back. */
export class SnapshotWriter {
  readonly #file: FileHandle;
  readonly #path: string;
  readonly #measureSync: MeasureSync;
  readonly #block: Buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  #filled = 0;
  #at = 0;
  #synced = 0;
  #chunks = 0;
  #bytes = 0;
  #checksum = 0;

  constructor(file: FileHandle, path: string, measureSync: MeasureSync) {
    this.#file = file;
    this.#path = path;
    this.#measureSync = measureSync;
  }

  /** The number of bytes written to the file so far. It excludes the last chunk, which is not full yet. */
  get at(): number {
    return this.#at;
  }

  async begin(clusterId: string, meta: SnapshotMeta): Promise<void> {
    const { bytes, checksum } = encodeSnapshotHeader(clusterId, meta);
    this.#checksum = checksum;
    await this.#write([bytes]);
  }

  /** Copies `piece`, because the source may reuse its memory. Pieces of any length become chunks of one size. */
  async add(piece: Uint8Array): Promise<void> {
    if (!(piece instanceof Uint8Array))
      throw new StorageError(
        'invalid_argument',
        `expected a Uint8Array as a chunk of a snapshot, got ${typeof piece}`,
        { path: this.#path },
      );
    for (let taken = 0; taken < piece.byteLength;) {
      const count = Math.min(piece.byteLength - taken, CHUNK_BYTES - this.#filled);
      this.#block.set(piece.subarray(taken, taken + count), this.#filled);
      this.#filled += count;
      taken += count;
      if (this.#filled === CHUNK_BYTES) await this.#writeChunk();
    }
  }

  /** Completes the snapshot and makes its contents durable. */
  async finish(): Promise<void> {
    if (this.#filled > 0) await this.#writeChunk();
    const totals = { chunks: this.#chunks, bytes: this.#bytes, checksum: this.#checksum };
    await this.#write([encodeSnapshotFooter(totals)]);
    await this.#sync();
  }

  async #writeChunk(): Promise<void> {
    const data = this.#block.subarray(0, this.#filled);
    const { bytes, checksum } = encodeChunkHeader(data, this.#checksum);
    await this.#write([bytes, data]);
    this.#checksum = checksum;
    this.#chunks += 1;
    this.#bytes += data.byteLength;
    this.#filled = 0;
    if (this.#at - this.#synced >= SYNC_BYTES) await this.#sync();
  }

  async #sync(): Promise<void> {
    await attempt('sync', this.#path, () => this.#measureSync(() => this.#file.datasync()));
    this.#synced = this.#at;
  }

  async #write(pieces: readonly Uint8Array[]): Promise<void> {
    await attempt('write', this.#path, () => this.#file.write(pieces, this.#at));
    for (const piece of pieces) this.#at += piece.byteLength;
  }
}
