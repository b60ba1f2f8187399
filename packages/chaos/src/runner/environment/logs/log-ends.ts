// What the runner appends to a node's log, so that a later search of the log comes to the right conclusion.
import { appendFileSync, closeSync, fstatSync, openSync, readSync, truncateSync } from 'node:fs';

const INCOMPLETE = '[The runner could not fetch the rest of this log: ';
const TAIL_BYTES = 4096;

/** Ends a line that a kill has torn, so that the first line of the node's next start stands alone. */
export function endLastLine(logFile: string): void {
  const { tail } = readTail(logFile);
  if (tail !== '' && !tail.endsWith('\n')) appendFileSync(logFile, '\n');
}

/** Records that lines may be missing, since their absence would otherwise count in the system's favour. */
export function markIncomplete(logFile: string, why: string): void {
  endLastLine(logFile);
  appendFileSync(logFile, `${INCOMPLETE}${why.replaceAll(/\s+/g, ' ').trim()}]\n`);
}

/** The reason that {@link markIncomplete} has recorded in this line, or undefined for any other line. */
export function readIncomplete(line: string): string | undefined {
  return line.startsWith(INCOMPLETE) ? line.slice(INCOMPLETE.length, -1) : undefined;
}

/** Removes and returns the last line, as far as it lies after the offset `start`. */
export function takeLastLine(logFile: string, start: number): string {
  const { tail, size } = readTail(logFile, start);
  const line = tail.slice(tail.trimEnd().lastIndexOf('\n') + 1);
  truncateSync(logFile, size - line.length);
  return Buffer.from(line, 'latin1').toString();
}

/** `tail` has one character for each byte. */
function readTail(logFile: string, start = 0): { tail: string; size: number } {
  const file = openSync(logFile, 'a+');
  try {
    const { size } = fstatSync(file);
    const bytes = Buffer.alloc(Math.min(TAIL_BYTES, size - start));
    readSync(file, bytes, { position: size - bytes.length });
    return { tail: bytes.toString('latin1'), size };
  } finally {
    closeSync(file);
  }
}
