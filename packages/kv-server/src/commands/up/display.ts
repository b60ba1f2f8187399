import { formatLine, type Row } from './table.ts';

/** Shows a cluster when there is no terminal, by printing a line whenever something changes. */
export class Display {
  readonly #write: (text: string) => unknown;
  #last = '';

  constructor(write: (text: string) => unknown) {
    this.#write = write;
  }

  show(rows: readonly Row[]): void {
    const line = formatLine(rows);
    if (line === this.#last) return;
    this.#last = line;
    this.say(line);
  }

  say(line: string): void {
    this.#write(`${line}\n`);
  }
}
