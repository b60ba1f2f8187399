import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';

import { findError, findLastException } from './find-error.ts';
import { unfoldRecord } from './json-record.ts';
import { isTrace } from './stack-frames.ts';

/** How much of a log is searched for the error. After its error, Go may print the stacks of thousands of goroutines. */
const SEARCHED_BYTES = 4 * 1_048_576;
export const SEARCHED_LINES = 50_000;
const LOG_LINES = 8;
const LINE_LENGTH = 500;

/** What a node printed last, for a message or a report: the error that ended it, or else its last lines. */
export function lastLines(output: string): readonly string[] {
  return withError(linesOf(output), LOG_LINES);
}

function linesOf(output: string): string[] {
  return output
    .slice(-SEARCHED_BYTES)
    .split(/\r?\n|\r/)
    .slice(-SEARCHED_LINES)
    .flatMap(unfoldRecord)
    .slice(-SEARCHED_LINES)
    .map(clean);
}

/** At most `count` lines, in their order: the error with its location and details, and then the last other lines. */
export function withError(lines: readonly string[], count: number): readonly string[] {
  const { core = [], details = [], end = lines.length - 1 } = findError(lines) ?? {};
  const latest: number[] = [];
  for (let at = end; at >= 0 && latest.length < count; at--)
    if (/[\p{L}\p{N}]/u.test(lines[at] ?? '') && !isTrace(lines, at)) latest.push(at);
  // The program may have survived the error, so its last line has priority over the details of the error.
  const last = latest.slice(0, 1).filter((at) => /^\S/.test(lines[at] ?? ''));
  const chosen = new Set([...new Set([...core, ...last, ...details, ...latest])].slice(0, count));
  return lines.filter((_, at) => chosen.has(at));
}

/** Empty if the file cannot be read. Synchronous, so that the next start of the node cannot add to the file first. */
export function readLastLines(path: string, fromByte = 0): readonly string[] {
  return lastLines(readEnd(path, fromByte));
}

/** The last exception with a stack trace, and its location, even if the program has kept running since. */
export function readLastException(path: string, fromByte: number): readonly string[] {
  const lines = linesOf(readEnd(path, fromByte));
  const quoted = findLastException(lines);
  return lines.filter((_, at) => quoted.includes(at));
}

/** The end of a log; empty if it cannot be read. */
export function readEnd(path: string, fromByte: number): string {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { size } = fstatSync(file);
    // If the log was shortened, the offset is no longer valid.
    const start = Math.max(fromByte > size ? 0 : fromByte, size - SEARCHED_BYTES);
    const buffer = Buffer.alloc(size - start);
    return buffer.toString('utf8', 0, readSync(file, buffer, 0, buffer.length, start));
  } catch {
    return '';
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/**
 * Quotes from a log file that all starts of a node share. It skips old output, so that an exit is never explained by
 * the error of an earlier exit.
 */
export class LogTail {
  readonly #path: string;
  #fromByte = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** Leaves what the file holds now out of later quotes. To be called before each start. */
  skip(): void {
    try {
      this.#fromByte = statSync(this.#path).size;
    } catch {
      this.#fromByte = 0;
    }
  }

  /**
   * The excerpt to quote for an exit. Later calls skip the output that this call has read, since a supervisor may start
   * the server again.
   */
  take(): readonly string[] {
    const fromByte = this.#fromByte;
    this.skip();
    return readLastLines(this.#path, fromByte);
  }
}

/**
 * Truncate the line first, which bounds the work of every pattern. Also remove the margin that Python draws beside a
 * group of exceptions.
 */
function clean(line: string): string {
  return stripVTControlCharacters(line.slice(0, LINE_LENGTH))
    .replace(/^ +\| /, '')
    .trimEnd();
}
