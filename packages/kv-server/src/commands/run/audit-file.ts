import { closeSync, openSync, writeSync } from 'node:fs';

import type { AuditRecord } from '../../service/auth/audit.ts';
import { LogOutput } from './log-output.ts';

const OWN = 0o600;

/** The file that records of requests are appended to, a JSON object in each line. */
export class AuditFile {
  readonly #path: string;
  readonly #output: LogOutput;
  #descriptor: number;

  /** Throws where the file cannot be opened. `onAgain` hears how many lines could not be written, once that is over. */
  constructor(path: string, onAgain: LogOutput['onAgain']) {
    this.#path = path;
    this.#descriptor = openSync(path, 'a', OWN);
    this.#output = new LogOutput((bytes) => writeSync(this.#descriptor, bytes));
    this.#output.onAgain = onAgain;
  }

  write({ time, ...record }: AuditRecord): void {
    const line = { time: new Date(time).toISOString(), ...record };
    this.#output.write(`${JSON.stringify(line)}\n`);
  }

  /** Goes on in a new file where somebody has moved the old one away. */
  reopen(): void {
    const next = openSync(this.#path, 'a', OWN);
    closeSync(this.#descriptor);
    this.#descriptor = next;
  }
}
