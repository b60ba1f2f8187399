import type { Line, Size } from './frame.ts';

/** The part of `process.stdout` that the terminal uses. */
export interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
  on(event: 'resize', listener: () => void): unknown;
}

/** The part of `process.stdin` that the terminal uses. */
export interface Input {
  readonly isTTY?: boolean;
  setRawMode?(isRaw: boolean): unknown;
  setEncoding(encoding: 'utf8'): unknown;
  on(event: 'data', listener: (text: string) => void): unknown;
  resume(): unknown;
  pause(): unknown;
}

const HOME = '\u001b[H';
const CLEAR_LINE = '\u001b[2K';
const CLEAR_ALL = '\u001b[2J';
/** Turns off wrapping, so that a line with double-width characters does not spill into the next. */
const NO_WRAP = '\u001b[?7l';
const WRAP = '\u001b[?7h';
const HIDE_CURSOR = '\u001b[?25l';
const SHOW_CURSOR = '\u001b[?25h';
const PLAIN = '\u001b[0m';
const STYLES = { plain: '', bold: '\u001b[1m', dim: '\u001b[2m', chosen: '\u001b[7m' } as const;
const USUAL: Size = { columns: 80, rows: 24 };

/**
 * Redraws the whole terminal from its first line, so that reflow after a resize does not matter. Each redraw leaves the
 * cursor visible at the bottom and turns line wrapping back on. There is thus little to restore, however the process
 * ends.
 */
export class Terminal {
  readonly #output: Output;
  readonly #input: Input;
  #drawn = '';
  #isOpen = false;

  constructor(output: Output, input: Input) {
    this.#output = output;
    this.#input = input;
  }

  get size(): Size {
    // Some terminals do not report a size.
    return { columns: this.#output.columns || USUAL.columns, rows: this.#output.rows || USUAL.rows };
  }

  /** Takes over the whole window and, if there is a keyboard, all key presses. */
  open(onKeys: (text: string) => void, onResize: () => void): void {
    this.#isOpen = true;
    // Scroll the existing output into the scrollback.
    this.#output.write('\n'.repeat(this.size.rows));
    this.#output.on('resize', () => {
      if (!this.#isOpen) return;
      this.#drawn = '';
      this.#output.write(CLEAR_ALL);
      onResize();
    });
    if (this.#input.isTTY !== true) return;
    this.#input.setRawMode?.(true);
    this.#input.setEncoding('utf8');
    this.#input.on('data', onKeys);
    this.#input.resume();
  }

  /** Draws as many lines as the window has. */
  draw(lines: readonly Line[]): void {
    const text = lines
      .map((line) => CLEAR_LINE + STYLES[line.style] + printable(line.text) + PLAIN)
      .join('\r\n');
    if (!this.#isOpen || text === this.#drawn) return;
    this.#drawn = text;
    this.#output.write(HIDE_CURSOR + NO_WRAP + HOME + text + WRAP + SHOW_CURSOR);
  }

  /** Restores the terminal and leaves the last frame above the prompt. Safe to call twice. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    if (this.#input.isTTY === true) {
      this.#input.setRawMode?.(false);
      this.#input.pause();
    }
    this.#output.write('\r\n');
  }
}

/** Replaces control characters, so that log text cannot inject escape sequences. */
function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, ' ');
}
