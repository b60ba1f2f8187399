import { closeSync, fstatSync, openSync, readSync, statSync, writeSync, type Stats } from 'node:fs';

import { PRIVATE_FILE } from '@seaworthy/storage-fs/internal';

import type { AuditRecord } from '../../service/auth/audit.ts';
import { EXIT, ExitError } from '../exit-codes.ts';
import { LogOutput } from './log-output.ts';

/** How every line of an audit log begins. */
const LINE_START = '{"time":"';
const EXAMINED_BYTES = 65_536;

/** The audit log: an append-only file with one JSON object per line. */
export class AuditFile {
  readonly #path: string;
  readonly #output: LogOutput;
  #descriptor: number;

  /**
   * Throws if the file cannot be opened, or has other content. `onAgain` is called with the number of dropped lines
   * once writing works again.
   */
  constructor(path: string, onAgain: LogOutput['onAgain']) {
    this.#path = path;
    this.#descriptor = openLog(path);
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
    const next = openLog(this.#path);
    closeSync(this.#descriptor);
    this.#descriptor = next;
  }
}

/** Appended lines would ruin any other file, such as a secret or a backup. */
function openLog(path: string): number {
  if (hasOtherContent(path))
    throw new ExitError(
      EXIT.configuration,
      `${path} is not an audit log; give --audit-log another file, or move this one away`,
      undefined,
    );
  return openSync(path, 'a', PRIVATE_FILE);
}

function hasOtherContent(path: string): boolean {
  const start = Buffer.alloc(EXAMINED_BYTES);
  let descriptor: number | undefined;
  try {
    const stats = statSync(path);
    if (!stats.isFile() || isOwnOutput(stats)) return false;
    descriptor = openSync(path, 'r');
    const text = start.toString('latin1', 0, readSync(descriptor, start, 0, start.length, 0));
    // After a full disk and a rotation, the file may begin with either part of a line.
    return !LINE_START.startsWith(text) && !`\n${text}`.includes(`\n${LINE_START}`);
  } catch {
    // The file may be new, or this user may be allowed only to append to it.
    return false;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** `/dev/stdout` may lead to a file that already has the server's log. */
function isOwnOutput({ dev, ino }: Stats): boolean {
  return [1, 2].map((descriptor) => fstatSync(descriptor)).some((own) => own.dev === dev && own.ino === ino);
}
