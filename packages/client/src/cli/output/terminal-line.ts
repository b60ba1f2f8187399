import type { CliIo } from '../io.ts';

const TO_LINE_START = '\r\u001b[K';

/** The last line of a terminal, which is drawn over itself; nothing where there is no terminal. */
export class TerminalLine {
  readonly #output: CliIo['stderr'];
  #isShown = false;

  constructor(output: CliIo['stderr']) {
    this.#output = output;
  }

  show(text: string): void {
    if (this.#output.isTTY !== true) return;
    this.#output.write(TO_LINE_START + text);
    this.#isShown = true;
  }

  clear(): void {
    if (this.#isShown) this.#output.write(TO_LINE_START);
    this.#isShown = false;
  }
}
