import { HistoryTextError } from './place.ts';

/** Reads a text that comes in pieces. */
export interface TextParser {
  /** @throws {HistoryError} */
  write(text: string): void;
  /**
   * Ends the text.
   *
   * @throws {HistoryError}
   */
  end(): void;
}

/** Splits a text into lines, without their line ends. At most one line is held in memory, and its length is limited. */
export class LineSplitter implements TextParser {
  readonly #onLine: (text: string, line: number) => void;
  readonly #limit: number;
  #line = 1;
  #rest = '';

  constructor(onLine: (text: string, line: number) => void, limit: number) {
    this.#onLine = onLine;
    this.#limit = limit;
  }

  write(text: string): void {
    let from = 0;
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', from)) {
      this.#take(text.slice(from, end));
      this.#hand();
      from = end + 1;
    }
    this.#take(text.slice(from));
  }

  end(): void {
    if (this.#rest !== '') this.#hand();
  }

  #take(piece: string): void {
    if (this.#rest.length + piece.length > this.#limit) throw tooLong(this.#line, this.#limit);
    this.#rest += piece;
  }

  #hand(): void {
    const text = this.#rest;
    this.#rest = '';
    this.#onLine(text, this.#line++);
  }
}

function tooLong(line: number, limit: number): HistoryTextError {
  const expected = `at most ${limit} characters in a line`;
  return new HistoryTextError('EVENT_TOO_LONG', { line, column: limit + 1 }, expected, 'more');
}
