import type { Socket } from 'node:net';

type Done = (error?: Error | null) => void;

interface Chunk {
  readonly chunk: Uint8Array | string;
  readonly encoding: BufferEncoding;
}

/** The encoding that a stream gives with a buffer. */
const NO_ENCODING = 'buffer' as BufferEncoding;

/**
 * Makes `socket` pass at most `sliceBytes()` at a time to TLS or the kernel. Node.js would encrypt a whole write at once,
 * keep a buffer of that size for as long as the connection lasts, and report no progress before its end.
 * `onProgress` is called with the bytes that were taken, and with 0 when a write has to wait.
 */
export function writeInSlices(
  socket: Socket,
  sliceBytes: () => number,
  onProgress: (bytes: number) => void,
): void {
  const write = socket._write.bind(socket);
  const writeMany = socket._writev?.bind(socket);
  if (writeMany === undefined) return;
  // A stream has one write in flight, so the common case of a single slice needs no closure.
  let done: Done | null = null;
  let length = 0;
  /** What follows the slice in flight, in reverse order. */
  let rest: Uint8Array[] = [];

  const onWritten: Done = (error) => {
    const bytes = length;
    if (!error && rest.length > 0 && !socket.destroyed) {
      onProgress(bytes);
      return writeSlice();
    }
    const finish = done;
    if (rest.length > 0) rest = [];
    done = null;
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

  socket._write = (chunk: Chunk['chunk'], encoding, callback) => {
    done = callback;
    length = chunk.length;
    if (length <= sliceBytes()) write(chunk, encoding, onWritten);
    else writeAll([{ chunk, encoding }]);
    if (done !== null) onProgress(0);
  };
  socket._writev = (chunks: Chunk[], callback) => {
    done = callback;
    length = 0;
    for (const { chunk } of chunks) length += chunk.length;
    if (length <= sliceBytes()) writeMany(chunks, onWritten);
    else writeAll(chunks);
    if (done !== null) onProgress(0);
  };
}

function bytesOf({ chunk, encoding }: Chunk): Uint8Array {
  return typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;
}
