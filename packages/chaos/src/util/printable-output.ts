import { printable } from '../errors.ts';

/** Begins each progress line on a terminal. */
const ERASE_LINE = '\r\x1b[K';

/** Where progress goes. */
export interface Output {
  /** Whether the last line can be drawn again. */
  readonly isTerminal: boolean;
  readonly columns: number;
  write(text: string): void;
}

/** A pseudo-terminal without a window has no width. */
export function columnsOf({ columns }: { readonly columns: number }): number {
  return columns > 0 ? columns : 80;
}

/** The same output, which gets only {@link printable} text and the redrawing of the progress line. */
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
