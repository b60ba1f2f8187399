import { writeSync } from 'node:fs';

/** Like `fs.writeSync`: returns the number of bytes written, which may be fewer than given, or throws. */
export type Write = (bytes: Uint8Array) => number;

/** How many times, and for how long each time, a write waits for a slow reader. */
const MAX_ATTEMPTS = 10;
const PAUSE_MS = 10;

/**
 * Writes log lines synchronously. Lines that cannot be written (a full disk, a closed or blocked pipe) are
 * counted and dropped, so that a logging failure does not stop the server.
 */
export class LogOutput {
  readonly #write: Write;
  #dropped = 0;
  #reason = '';
  /** Whether the last line was only partly written. */
  #isBroken = false;
  /** Called when writing works again, with the number of dropped lines and the reason. */
  onAgain: (dropped: number, reason: string) => void = () => undefined;

  constructor(write: Write) {
    this.#write = write;
  }

  /** Output to an open descriptor. */
  static to(descriptor: number): LogOutput {
    return new LogOutput((bytes) => writeSync(descriptor, bytes));
  }

  /** Why the last line was dropped; null if it was written. */
  get failure(): string | null {
    return this.#dropped === 0 ? null : this.#reason;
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
    // Each pause blocks the event loop. So once a line has been dropped, pauses are skipped until a write succeeds
    // again.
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
