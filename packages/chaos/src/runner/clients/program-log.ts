import { appendFileSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';

import { messageOf } from '../../errors.ts';
import { warn } from '../../util/unknown-names.ts';

const MAX_BYTES = 8 * 1024 * 1024;

/** The standard error of all client programs of a run, in one file of bounded size. */
export class ProgramLog {
  readonly #path: string;
  #bytesLeft = MAX_BYTES;

  constructor(path: string) {
    this.#path = path;
  }

  /** Adds `text`, with `source` before each line. */
  write(source: string, text: string): void {
    if (this.#bytesLeft <= 0) return;
    const lines = text.replace(/\n$/, '').split('\n');
    const entry = lines.map((line) => `${source}: ${line}\n`).join('');
    this.#bytesLeft -= Buffer.byteLength(entry);
    try {
      mkdirSync(dirname(this.#path), { recursive: true });
      appendFileSync(this.#path, this.#bytesLeft > 0 ? entry : 'The log is full; the rest is dropped.\n');
    } catch (error) {
      this.#bytesLeft = 0;
      warn(`the log of the client ends here: ${messageOf(error)}`);
    }
  }
}
