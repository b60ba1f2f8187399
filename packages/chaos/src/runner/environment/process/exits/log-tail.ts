import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';

const LOG_BYTES = 8192;
const LOG_LINES = 8;
const LINE_LENGTH = 500;
/** Empty lines, and the frames of a stack trace, which would hide its message. */
const NOISE = /^\s*$|^\s+at |^\s*\d+: (0x[\da-f]+ |\S.*\(.*:\d+:\d+\)$)|^-+ \w+ stack trace -+$/;

/** How runtimes begin to report an uncaught error. */
const ERROR = /^\[?[\w.$]*(?:Error|Exception)\b|^(?:panic|fatal error):|panicked at|^FATAL\b/;

/** The end of what a node printed, for a message or a report. */
export function lastLines(output: string): readonly string[] {
  const lines = stripVTControlCharacters(output)
    .split(/[\r\n]+/)
    .filter((line) => !NOISE.test(line));
  return withError(lines, LOG_LINES).map((line) => line.slice(0, LINE_LENGTH));
}

/** The last lines or, if the last error would not be among them, those from that error on: a runtime prints details after it. */
export function withError(lines: readonly string[], count: number): readonly string[] {
  const error = lines.findLastIndex((line) => ERROR.test(line));
  const isHidden = error >= 0 && error < lines.length - count;
  // A program may have survived that error, so its last line stays.
  return isHidden ? [...lines.slice(error, error + count - 1), ...lines.slice(-1)] : lines.slice(-count);
}

/** Empty if the file cannot be read. Synchronous, so that the next start of the node cannot add to the file first. */
export function readLastLines(path: string): readonly string[] {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const buffer = Buffer.alloc(LOG_BYTES);
    const length = readSync(file, buffer, 0, LOG_BYTES, Math.max(0, fstatSync(file).size - LOG_BYTES));
    return lastLines(buffer.toString('utf8', 0, length));
  } catch {
    return [];
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
