import type { Socket } from 'node:net';

import { owned } from '@seaworthy/core/internal';

type Done = (error?: Error | null) => void;

interface Chunk {
  readonly chunk: Uint8Array | string;
  readonly encoding: BufferEncoding;
}

/** The encoding that a stream passes along with a buffer. */
const NO_ENCODING = 'buffer' as BufferEncoding;
/**
 * The largest slabs have 64 KiB, and Node.js adds some bytes to its own for alignment. A view into a buffer that is
 * larger than this is part of a long answer, whose memory is counted as a whole.
 */
const SLAB_BYTES = 65_536 + 1_024;
/** The memory overhead of a queued write: the objects in the socket's queue, and the objects of the write's buffer. */
const WRITE_BYTES = 384;

/**
 * Makes `socket` pass at most `sliceBytes()` at a time to TLS or the kernel. Otherwise, Node.js would encrypt a whole
 * write at once, keep a buffer of that size for as long as the connection lasts, and report no progress until the write
 * has ended. `onProgress` is called with the number of bytes that were accepted, and with 0 when a write has to wait.
 *
 * A write that is queued behind another write is copied. Frames and their headers are cut from slabs that all
 * connections share, so each short write would otherwise keep a whole slab alive for as long as the client does not
 * read.
 *
 * @returns a function that reports how much memory the queued writes take in addition to `socket.writableLength`
 */
export function writeInSlices(
  socket: Socket,
  sliceBytes: () => number,
  onProgress: (bytes: number) => void,
): () => number {
  const enqueue = socket.write.bind(socket) as (
    chunk: Chunk['chunk'],
    encoding: unknown,
    done: unknown,
  ) => boolean;
  const write = socket._write.bind(socket);
  const writeMany = socket._writev?.bind(socket);
  if (writeMany === undefined) return () => 0;
  // A stream has only one write in flight, so its state is kept here. The common case of a single slice then needs no
  // closure.
  let done: Done | null = null;
  let length = 0;
  /** The slices that follow the slice in flight, in reverse order. */
  let rest: Uint8Array[] = [];
  /** The number of writes in the queue, and the number of writes that have left the queue and are in flight. */
  let queued = 0;
  let inFlight = 0;

  const onWritten: Done = (error) => {
    const bytes = length;
    if (!error && rest.length > 0 && !socket.destroyed) {
      onProgress(bytes);
      return writeSlice();
    }
    const finish = done;
    if (rest.length > 0) rest = [];
    done = null;
    inFlight = 0;
    finish?.(error);
    onProgress(bytes);
  };
  const writeSlice = (): void => {
    const slice: Chunk[] = [];
    const most = Math.floor(sliceBytes());
    for (length = 0; length < most && rest.length > 0;) {
      const next = rest.pop() as Uint8Array;
      const chunk = next.subarray(0, most - length);
      if (chunk.length < next.length) rest.push(next.subarray(chunk.length));
      slice.push({ chunk, encoding: NO_ENCODING });
      length += chunk.length;
    }
    writeMany(slice, onWritten);
  };
  const writeAll = (chunks: readonly Chunk[]): void => {
    rest = chunks.map(bytesOf).reverse();
    writeSlice();
  };

  const begin = (callback: Done): void => {
    done = callback;
    inFlight = queued;
    queued = 0;
  };

  socket.write = (chunk: Chunk['chunk'], encoding?: unknown, callback?: unknown): boolean => {
    if (done === null) return enqueue(chunk, encoding, callback);
    queued++;
    const isShared = typeof chunk !== 'string' && chunk.buffer.byteLength <= SLAB_BYTES;
    return enqueue(isShared ? owned(chunk) : chunk, encoding, callback);
  };
  socket._write = (chunk: Chunk['chunk'], encoding, callback) => {
    begin(callback);
    length = chunk.length;
    if (length <= sliceBytes()) write(chunk, encoding, onWritten);
    else writeAll([{ chunk, encoding }]);
    if (done !== null) onProgress(0);
  };
  socket._writev = (chunks: Chunk[], callback) => {
    begin(callback);
    length = 0;
    for (const { chunk } of chunks) length += chunk.length;
    if (length <= sliceBytes()) writeMany(chunks, onWritten);
    else writeAll(chunks);
    if (done !== null) onProgress(0);
  };
  return () => (queued + inFlight) * WRITE_BYTES;
}

function bytesOf({ chunk, encoding }: Chunk): Uint8Array {
  return typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
}
