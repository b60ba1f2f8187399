import { closeSync, fstatSync, openSync, writeSync } from 'node:fs';

import { PRIVATE_FILE } from '@seaworthy/storage-fs/internal';

import type { AuditRecord } from '../../service/auth/audit.ts';
import { LogOutput } from './log-output.ts';

/** The audit log: an append-only file with one JSON object per line. */
export class AuditFile {
  readonly #path: string;
  readonly #output: LogOutput;
  #descriptor: number;

  /**
   * Throws if the file cannot be opened. `onAgain` is called with the number of dropped lines once writing works again.
   */
  constructor(path: string, onAgain: LogOutput['onAgain']) {
    this.#path = path;
    this.#descriptor = openSync(path, 'a', PRIVATE_FILE);
    this.#output = new LogOutput((bytes) => writeSync(this.#descriptor, bytes));
    this.#output.onAgain = onAgain;
  }

  write({ time, ...record }: AuditRecord): void {
    const line = { time: new Date(time).toISOString(), ...record };
    this.#output.write(`${JSON.stringify(line)}\n`);
  }

  /** Why lines are being lost; null if they are not. */
  failure(): string | null {
    try {
      const stats = fstatSync(this.#descriptor);
      return stats.isFile() && stats.nlink === 0 ? 'its file was deleted' : this.#output.failure;
    } catch (error) {
      return String(error);
    }
  }

  /** Reopens the path after log rotation. */
  reopen(): void {
    const next = openSync(this.#path, 'a', PRIVATE_FILE);
    closeSync(this.#descriptor);
    this.#descriptor = next;
  }
}
