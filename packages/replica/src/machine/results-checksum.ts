import type { Answer } from './answer.ts';
import { checksumOf, mix } from './checksum.ts';
import { jsonChecksum } from './json-checksum.ts';

/** A {@link ResultsChecksum} as it is stored in the header of a snapshot. */
export interface StoredResults {
  /** Missing in snapshots of earlier releases. */
  readonly results?: readonly [since: number, value: number];
}

/**
 * A running checksum of the results of commands. Equal JSON values have the same effect on it, whatever the order of
 * their keys.
 */
export class ResultsChecksum {
  #since: number;
  #value: number;

  constructor({ results = [0, 0] }: StoredResults = {}) {
    [this.#since, this.#value] = results;
  }

  /**
   * The index of the first result that the checksum covers, or 0 if there is none. Only checksums with the same first
   * index can be compared.
   */
  get since(): number {
    return this.#since;
  }

  get value(): number {
    return this.#value;
  }

  get stored(): StoredResults {
    return { results: [this.#since, this.#value] };
  }

  /** `answer` is the encoded `result` of the command at `index`. */
  add(index: number, result: unknown, answer: Answer): void {
    const text = answer.type === 'invalid' ? '' : answer.text;
    if (this.#since === 0) this.#since = index;
    this.#value = mix(this.#value, answer.type === 'json' ? jsonChecksum(result) : checksumOf(text)) >>> 0;
  }
}
