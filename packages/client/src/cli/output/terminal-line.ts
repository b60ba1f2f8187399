import type { CliIo } from '../io.ts';

const TO_LINE_START = '\r\u001b[K';

/** A status line that overwrites itself; prints nothing unless the output is a terminal. */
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
