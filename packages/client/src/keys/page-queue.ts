import type { Answer } from '../wire/index.ts';

/** The queue is full when the changes in it have this many bytes. */
const MAX_BYTES = 4_194_304;
/** Pages still arrive after the queue has filled up, and again after each reconnect. At this size the watch is stopped. */
const OVERFLOW_BYTES = 64 * 1_048_576;
/**
 * Small pages share chunks of this size, because a separate object and buffer for each page would take ten times the
 * page's size.
 */
const CHUNK_BYTES = 16_384;
/** In a chunk, each page begins with its revision and the length of its changes. */
const [LENGTH_AT, HEADER_BYTES] = [8, 12];

export type Page = Pick<Answer, 'revision' | 'result'>;

interface Chunk {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  read: number;
  written: number;
}

/** A bounded queue of watch pages that the reader has not consumed yet. */
export class PageQueue {
  readonly #chunks: Chunk[] = [];
  #bytes = 0;
  /** Set once no more pages will come. */
  #end: { readonly error: Error | undefined } | undefined;
  #wake: () => void = () => undefined;

  get isHalfEmpty(): boolean {
    return this.#bytes <= MAX_BYTES / 2;
  }

  get overflows(): boolean {
    return this.#bytes >= OVERFLOW_BYTES;
  }

  /** Adds a page; returns false if the queue is now full. */
  add({ revision, result = new Uint8Array(0) }: Page): boolean {
    const chunk = this.#chunkWithRoom(HEADER_BYTES + result.length);
    chunk.view.setFloat64(chunk.written, revision);
    chunk.view.setUint32(chunk.written + LENGTH_AT, result.length);
    // Copied, because the bytes are a view of a frame that holds other replies too.
    chunk.bytes.set(result, chunk.written + HEADER_BYTES);
    chunk.written += HEADER_BYTES + result.length;
    this.#bytes += countedBytes(result);
    this.#wake();
    return this.#bytes < MAX_BYTES;
  }

  /** Ends the queue; with `error`, the reader gets that error after the remaining pages. */
  end(error?: Error): void {
    this.#end ??= { error };
    this.#wake();
  }

  /** Returns the next page, or null at the end. Rejects if the queue was ended with an error. */
  async next(): Promise<Page | null> {
    for (;;) {
      const [chunk] = this.#chunks;
      if (chunk !== undefined) return this.#take(chunk);
      if (this.#end !== undefined) {
        if (this.#end.error !== undefined) throw this.#end.error;
        return null;
      }
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  #chunkWithRoom(needed: number): Chunk {
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.written + needed <= last.bytes.length) return last;
    // The chunk gets no spare capacity if the reader keeps up, or if the page is too large to gain from sharing a
    // chunk.
    const bytes = new Uint8Array(last === undefined || needed > CHUNK_BYTES / 8 ? needed : CHUNK_BYTES);
    const chunk = { bytes, view: new DataView(bytes.buffer), read: 0, written: 0 };
    if (last !== undefined && 2 * last.written < last.bytes.length) this.#chunks.splice(-1, 1, trimmed(last));
    this.#chunks.push(chunk);
    return chunk;
  }

  #take(chunk: Chunk): Page {
    const revision = chunk.view.getFloat64(chunk.read);
    const start = chunk.read + HEADER_BYTES;
    chunk.read = start + chunk.view.getUint32(chunk.read + LENGTH_AT);
    if (chunk.read === chunk.written) this.#chunks.shift();
    // A page that shares its chunk is copied. Its events are views of its bytes, and an event that the reader retains
    // must not keep the other pages alive.
    const isAlone = chunk.bytes.length === HEADER_BYTES + chunk.read - start;
    const result = isAlone ? chunk.bytes.subarray(start) : chunk.bytes.slice(start, chunk.read);
    this.#bytes -= countedBytes(result);
    return { revision, result };
  }
}

/**
 * A page that only reports progress counts towards the limit too. Otherwise such pages would pile up without bound once
 * the reader has stopped.
 */
function countedBytes(result: Uint8Array): number {
  return Math.max(result.length, HEADER_BYTES);
}

/** A copy of the chunk without its unused capacity. */
function trimmed(chunk: Chunk): Chunk {
  const bytes = chunk.bytes.slice(0, chunk.written);
  return { ...chunk, bytes, view: new DataView(bytes.buffer) };
}
