import { createHash } from 'node:crypto';

/**
 * How many characters of the trace are hashed at a time. Updating the hash for every line would cost more in call
 * overhead than in hashing.
 */
const HASHED_CHARACTERS = 16 * 1024;

/** The hash of a trace, line by line. */
export class TraceHash {
  readonly #hash = createHash('sha256');
  /** The end of the trace, which is not in the hash yet. */
  #unhashed = '';

  add(line: string): void {
    this.#unhashed += `${line}\n`;
    if (this.#unhashed.length < HASHED_CHARACTERS) return;
    this.#hash.update(this.#unhashed);
    this.#unhashed = '';
  }

  /** The hash of the lines so far. */
  digest(): string {
    return this.#hash.copy().update(this.#unhashed).digest('hex');
  }
}
