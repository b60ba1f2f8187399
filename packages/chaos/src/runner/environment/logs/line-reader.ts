import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';

const CHUNK_BYTES = 256 * 1024;
const LONGEST_LINE_BYTES = 1_048_576;
/** The pieces of a longer line overlap, so that a short text is never lost between two of them. */
const OVERLAP_BYTES = 4096;
/** A file that was truncated and has grown again is recognized by this many of the bytes that were last read. */
const COMPARED_BYTES = 256;
const NEWLINE = 0x0a;

export interface Line {
  readonly text: string;
  /** The position of its first byte in the file. */
  readonly offset: number;
  /** `open`: the file ends without a newline. `piece`: the line is too long to be held in memory. */
  readonly kind: 'whole' | 'open' | 'piece';
}

/** Reads the lines of a file that another process is still writing, and holds at most about a mebibyte of it. */
export class LineReader {
  /** Set once the file has been truncated. The reader then starts over, but the lines in between are lost. */
  wasTruncated = false;
  readonly #onLine: (line: Line) => void;
  #position = 0;
  #rest: Buffer = Buffer.alloc(0);
  #lastBytes: Buffer = Buffer.alloc(0);
  #isInLongLine = false;

  constructor(onLine: (line: Line) => void) {
    this.#onLine = onLine;
  }

  /** Reads the next chunk, and returns how many bytes the file has beyond it. Throws if the file cannot be read. */
  read(path: string, flags = 0): number {
    // Opening a named pipe must not block the runner.
    const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK | flags);
    try {
      const { size } = fstatSync(file);
      if (size < this.#position || !this.#lastBytes.equals(this.#bytesBeforePosition(file))) {
        this.end();
        [this.#position, this.wasTruncated] = [0, true];
      }
      const chunk = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, size - this.#position));
      if (chunk.length > 0)
        this.#split(chunk.subarray(0, readSync(file, chunk, { position: this.#position })));
      this.#lastBytes = this.#bytesBeforePosition(file);
      return size - this.#position;
    } finally {
      closeSync(file);
    }
  }

  /** Passes on a last line that has no newline. */
  end(): void {
    const rest = this.#rest;
    if (rest.length > 0)
      this.#onLine({ text: rest.toString(), offset: this.#position - rest.length, kind: 'open' });
    [this.#rest, this.#isInLongLine] = [Buffer.alloc(0), false];
  }

  #bytesBeforePosition(file: number): Buffer {
    const bytes = Buffer.alloc(Math.min(COMPARED_BYTES, this.#position));
    if (bytes.length === 0) return bytes;
    return bytes.subarray(0, readSync(file, bytes, { position: this.#position - bytes.length }));
  }

  #split(chunk: Buffer): void {
    const bytes = Buffer.concat([this.#rest, chunk]);
    const start = this.#position - this.#rest.length;
    this.#position += chunk.length;
    let from = 0;
    for (let to; (to = bytes.indexOf(NEWLINE, from)) >= 0; from = to + 1) {
      const kind = this.#isInLongLine ? 'piece' : 'whole';
      this.#isInLongLine = false;
      this.#onLine({ text: bytes.toString('utf8', from, to), offset: start + from, kind });
    }
    if (bytes.length - from > LONGEST_LINE_BYTES) {
      this.#isInLongLine = true;
      this.#onLine({ text: bytes.toString('utf8', from), offset: start + from, kind: 'piece' });
      from = bytes.length - OVERLAP_BYTES;
    }
    this.#rest = Buffer.from(bytes.subarray(from));
  }
}
