import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';

/** The most to read at once; the screen could not show more. */
const MAX_BYTES = 262_144;

/** Reads the text appended since `offset`, at most its last `MAX_BYTES`, and returns the new end. */
export function readFrom(file: string, offset: number): { readonly text: string; readonly end: number } {
  const descriptor = openSync(file, 'r');
  try {
    const end = fstatSync(descriptor).size;
    const start = Math.max(offset, end - MAX_BYTES);
    const bytes = Buffer.alloc(Math.max(0, end - start));
    const length = readSync(descriptor, bytes, 0, bytes.length, start);
    return { text: bytes.toString('utf8', 0, length), end: start + length };
  } finally {
    closeSync(descriptor);
  }
}

/** Follows a log as it grows, line by line. */
export class LogFile {
  readonly #file: string;
  #offset: number;
  #rest = '';

  constructor(file: string, offset: number) {
    this.#file = file;
    this.#offset = offset;
  }

  /** The lines that were finished since the last call. */
  next(): readonly string[] {
    const { text, end } = existsSync(this.#file) ? readFrom(this.#file, this.#offset) : { text: '', end: 0 };
    this.#offset = end;
    const lines = (this.#rest + text).split('\n');
    this.#rest = lines.pop() ?? '';
    return lines;
  }
}
