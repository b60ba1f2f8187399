import { closeSync, existsSync, fstatSync, openSync, readSync } from 'node:fs';

/** The maximum number of bytes to read at once. The screen could not show more. */
const MAX_BYTES = 262_144;

/**
 * Reads the text appended since `offset`, and returns it with the new end offset. Only the last `MAX_BYTES` of that
 * text are read.
 */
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
