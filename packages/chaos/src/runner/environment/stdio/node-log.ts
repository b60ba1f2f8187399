import { appendFileSync, closeSync, openSync, readSync, statSync, truncateSync } from 'node:fs';

import { spliceStamps } from '../logs/stamps.ts';

const MEBIBYTE = 1_048_576;
const KEPT = { head: 2 * MEBIBYTE, tail: MEBIBYTE / 4, most: 8 * MEBIBYTE };

/**
 * Limits the size of the file to which a node appends its standard error. The node writes to the file directly, because
 * many nodes log every message, and piping that through the runner would double the runner's work.
 */
export class NodeLog {
  readonly path: string;
  #shown = 0;

  constructor(path: string) {
    this.path = path;
  }

  /** The whole lines since the last call. */
  newLines(): string[] {
    const bytes = this.#read(this.#shown, Math.min(this.#size, KEPT.most));
    const end = bytes.lastIndexOf('\n') + 1;
    this.#shown += end;
    return bytes.toString('utf8', 0, end).split('\n').slice(0, -1);
  }

  /** Keeps the beginning and the end of a log that has grown too long. */
  trim(): void {
    const size = this.#size;
    if (size <= KEPT.most) return;
    const tail = this.#read(size - KEPT.tail, size);
    truncateSync(this.path, KEPT.head);
    const notice = Buffer.from('\n[The runner has dropped the middle of this log.]\n');
    appendFileSync(this.path, Buffer.concat([notice, tail]));
    spliceStamps(this.path, KEPT.head, size - KEPT.tail, notice.length);
    this.#shown = this.#size;
  }

  get #size(): number {
    return statSync(this.path, { throwIfNoEntry: false })?.size ?? 0;
  }

  #read(from: number, to: number): Buffer {
    const buffer = Buffer.alloc(Math.max(0, to - from));
    if (buffer.length === 0) return buffer;
    const file = openSync(this.path, 'r');
    try {
      return buffer.subarray(0, readSync(file, buffer, 0, buffer.length, from));
    } finally {
      closeSync(file);
    }
  }
}
