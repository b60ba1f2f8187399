import { HistoryError } from '../errors.ts';
import type { HistoryErrorCode } from '../errors.ts';

/**
 * A position in a text. Lines and columns count from 1. Columns count UTF-16 code units, as editors and JavaScript do.
 */
export interface Place {
  readonly line: number;
  readonly column: number;
}

/** A history that cannot be read, with the exact position of the problem in its text. */
export class HistoryTextError extends HistoryError {
  /** The column (from 1) in the line. */
  readonly column: number;

  constructor(
    code: HistoryErrorCode,
    { line, column }: Place,
    expected: string,
    found: string,
    options?: ErrorOptions,
  ) {
    super(code, line, expected, found, options);
    this.column = column;
    this.message = `line ${line}, column ${column}: expected ${expected}, found ${found}`;
  }
}

/** The position `offset` characters into a text that begins at the given position. */
export function placeAfter({ line, column }: Place, text: string, offset: number): Place {
  let lines = 0;
  let lineStart = 0;
  for (let at = text.indexOf('\n'); at >= 0 && at < offset; at = text.indexOf('\n', at + 1)) {
    lines += 1;
    lineStart = at + 1;
  }
  return lines === 0
    ? { line, column: column + offset }
    : { line: line + lines, column: offset - lineStart + 1 };
}
