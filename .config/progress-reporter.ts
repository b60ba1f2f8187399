import {
  DefaultReporter,
  type TestCase,
  type TestModule,
  type TestModuleState,
  type TestSpecification,
} from 'vitest/node';

const PROGRESS_EVERY_MS = 20_000;

/**
 * Vitest's report without the files that passed. A terminal shows Vitest's live summary, and a log gets a line of progress
 * now and then.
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
    super.onTestRunEnd(...results);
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
