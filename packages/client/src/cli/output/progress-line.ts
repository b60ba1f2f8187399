import type { LoadPlan, LoadProgress } from '../../bench/index.ts';
import type { CliIo } from '../io.ts';
import { formatProgress } from './bench-report.ts';
import { TerminalLine } from './terminal-line.ts';

/** The progress line of `bench`. */
export class ProgressLine {
  readonly #line: TerminalLine;
  readonly #plan: LoadPlan;
  #last: LoadProgress | undefined;

  constructor(output: CliIo['stderr'], plan: LoadPlan) {
    this.#line = new TerminalLine(output);
    this.#plan = plan;
  }

  show(progress: LoadProgress): void {
    this.#line.show(formatProgress(progress, this.#last, this.#plan));
    this.#last = progress;
  }

  clear(): void {
    this.#line.clear();
    this.#last = undefined;
  }
}
