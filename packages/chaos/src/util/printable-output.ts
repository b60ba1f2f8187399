import { printable } from '../errors.ts';

/** The escape sequence with which each progress line begins on a terminal. */
const ERASE_LINE = '\r\x1b[K';

/** Where progress goes. */
export interface Output {
  /** Whether the last line can be drawn again. */
  readonly isTerminal: boolean;
  readonly columns: number;
  write(text: string): void;
}

/** The width of a terminal. Defaults to 80, because a pseudo-terminal without a window reports no width. */
export function columnsOf({ columns }: { readonly columns: number }): number {
  return columns > 0 ? columns : 80;
}

/**
 * Wraps an output so that it receives only {@link printable} text, apart from the sequence that redraws the progress
 * line.
 */
export function printableOutput(output: Output): Output {
  return {
    isTerminal: output.isTerminal,
    get columns() {
      return output.columns;
    },
    write: (text) => {
      const kept = output.isTerminal && text.startsWith(ERASE_LINE) ? ERASE_LINE : '';
      output.write(kept + printable(text.slice(kept.length)));
    },
  };
}
