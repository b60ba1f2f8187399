import {
  DefaultReporter,
  type TestCase,
  type TestModule,
  type TestModuleState,
  type TestSpecification,
} from 'vitest/node';

const PROGRESS_EVERY_MS = 20_000;
/** A file of the project `quick` that takes this long belongs in the project `heavy`. */
const HEAVY_MS = 7000;

/**
 * Vitest's report without the files that passed. A terminal shows Vitest's live summary, and a log gets a line of progress
 * now and then. The report also names the quick files that were slow enough to count as heavy.
 */
export class ProgressReporter extends DefaultReporter {
  #files = 0;
  #filesDone = 0;
  #progress: NodeJS.Timeout | undefined;

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files);
    this.#files = files.length;
    this.#filesDone = 0;
    if (this.isTTY) return;
    this.#progress = setInterval(() => {
      const seconds = Math.round((performance.now() - this.start) / 1000);
      this.log(` ${this.#filesDone} of ${this.#files} files after ${seconds} s`);
    }, PROGRESS_EVERY_MS).unref();
  }

  override onTestRunEnd(...results: Parameters<DefaultReporter['onTestRunEnd']>): void {
    clearInterval(this.#progress);
    this.#printHeavyFiles(results[0]);
    super.onTestRunEnd(...results);
  }

  /** Slow files are only reported and do not fail the run, because every file is slow on a busy machine. */
  #printHeavyFiles(files: readonly TestModule[]): void {
    const heavy = files
      .filter((file) => file.project.name === 'quick' && durationOf(file) >= HEAVY_MS)
      .sort((a, b) => durationOf(b) - durationOf(a));
    if (heavy.length === 0) return;
    this.log(
      `\n These files took ${HEAVY_MS / 1000} s or longer. If the machine was idle, shorten them or name them *.heavy.test.ts:`,
    );
    for (const file of heavy)
      this.log(`${(durationOf(file) / 1000).toFixed(1).padStart(7)} s  ${this.relative(file.moduleId)}`);
  }

  protected override printTestCase(state: TestModuleState, test: TestCase): void {
    if (!test.ok() || this.#files === 1) super.printTestCase(state, test);
  }

  protected override printTestModule(file: TestModule): void {
    this.#filesDone += 1;
    const skipped = [...file.children.allTests('skipped')].length;
    if (!file.ok() || this.#files === 1) super.printTestModule(file);
    else if (skipped > 0 && this.ctx.config.testNamePattern === undefined)
      this.log(` ↓ ${this.relative(file.moduleId)}: ${skipped} skipped`);
  }
}

/** The time of a file's tests and hooks. Its imports do not count, since the first file of a worker loads the packages. */
function durationOf(file: TestModule): number {
  return file.diagnostic().duration;
}
