import { writeSync } from 'node:fs';

/** Writes to a descriptor as `fs.writeSync` does: takes a part, or throws. */
export type Write = (bytes: Uint8Array) => number;

/** How often, and for how many milliseconds each time, a reader is waited for that is slow. */
const MAX_ATTEMPTS = 10;
const PAUSE_MS = 10;

/**
 * Where log lines go. They are written before the call returns. What cannot be written, as the disk is full or nobody reads any
 * more, is counted and dropped: a server does not end for want of somebody who listens.
 */
export class LogOutput {
  readonly #write: Write;
  #dropped = 0;
  #reason = '';
  /** Part of a line was written, without its end. */
  #isBroken = false;
  /** Called when lines can be written again, with how many were not and why. */
  onAgain: (dropped: number, reason: string) => void = () => undefined;

  constructor(write: Write) {
    this.#write = write;
  }

  /** Output to an open descriptor. */
  static to(descriptor: number): LogOutput {
    return new LogOutput((bytes) => writeSync(descriptor, bytes));
  }

  write(line: string): void {
    try {
      this.#writeAll(Buffer.from(this.#isBroken ? `\n${line}` : line));
    } catch (error) {
      this.#dropped++;
      this.#reason = error instanceof Error && 'code' in error ? String(error.code) : String(error);
      return;
    }
    const dropped = this.#dropped;
    this.#dropped = 0;
    if (dropped > 0) this.onAgain(dropped, this.#reason);
  }

  #writeAll(bytes: Uint8Array): void {
    let rest = bytes;
    // Each pause holds up everything else; whoever was too slow once is not waited for again until lines get through.
    const maxAttempts = this.#dropped === 0 ? MAX_ATTEMPTS : 0;
    for (let attempt = 1; rest.length > 0; attempt++) {
      try {
        rest = rest.subarray(this.#write(rest));
        this.#isBroken = rest.length > 0;
      } catch (error) {
        const isSlow = error instanceof Error && 'code' in error && error.code === 'EAGAIN';
        if (!isSlow || attempt > maxAttempts) throw error;
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS);
      }
    }
  }
}
