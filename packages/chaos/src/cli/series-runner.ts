import { setMaxListeners } from 'node:events';

import { messageOf } from '../errors.ts';
import { EXIT } from '../runner/run/exit-codes.ts';
import { listenForInterrupts, type Interrupt } from '../runner/run/interrupt.ts';
import type { Output } from '../runner/run/output/progress.ts';
import type { RunOutcome } from '../runner/run/run-experiment.ts';
import { releaseInspector } from '../util/release-inspector.ts';
import { ownInstance, type RunInstance, type RunRequest, type Series, type TestFacts } from './series.ts';
import { startInstance } from './test-instance.ts';

/** After a second Ctrl-C, an instance has this long to remove its nodes. After that, its watchdog removes them. */
const LAST_EXIT_MS = 5000;

/** Loads the test file afresh for each run of a command. */
export class SeriesRunner {
  readonly series: Series;
  readonly output: Output;
  readonly signal: AbortSignal;
  readonly #interrupt: Interrupt;
  #mostAtOnce = Infinity;
  #wasLoaded = false;
  #batch: RunInstance[] = [];
  /** The runs that have begun. Each belongs to the instance at the same index in the batch. */
  #runs: Promise<RunOutcome>[] = [];
  #turn: Promise<unknown> = Promise.resolve();

  constructor(series: Series, output: Output) {
    this.#interrupt = listenForInterrupts(
      (text) => output.write(`\n${text}\n`),
      () => Promise.all(this.#batch.map((instance) => instance.close(LAST_EXIT_MS))),
    );
    [this.series, this.output, this.signal] = [series, output, this.#interrupt.signal];
    setMaxListeners(0, this.signal);
  }

  /**
   * Loads the test for the first run, so that its mistakes are reported early. Then calls `act`, and afterwards ends
   * all processes that have loaded the test. Returns the exit code.
   */
  async use(act: (facts: TestFacts) => Promise<number>): Promise<number> {
    try {
      await this.#fillBatch(1);
      return await act(await (this.#batch[0] as RunInstance).facts);
    } catch (error) {
      if (this.signal.aborted && error === this.signal.reason) return EXIT.unknown;
      throw error;
    } finally {
      await this.#endBatch().finally(() => this.#interrupt.dispose());
    }
  }

  /**
   * Performs a run. `jobs` is the number of runs that are performed in parallel. The run may have to wait for those
   * before it. `onStart` is called after that wait, and cancels the run if it throws.
   */
  async run(request: RunRequest, jobs = 1, onStart?: () => void): Promise<RunOutcome> {
    return await this.#perform(request, jobs, onStart).catch(
      async (error: Error & { violatedIn?: string }) => {
        if (error.violatedIn === undefined) throw error;
        const abandoned = { directory: error.violatedIn, why: error.message };
        return await this.#perform({ ...request, abandoned }, 1);
      },
    );
  }

  async #perform(request: RunRequest, jobs: number, onStart?: () => void): Promise<RunOutcome> {
    if (this.series.file === undefined) {
      onStart?.();
      return await (this.#batch[0] as RunInstance).run(request);
    }
    const begun = this.#turn.then(async () => {
      // A test may create or remove files when it is loaded and when it exits. So no instance is loaded or ended while
      // any nodes are running.
      if (this.#runs.length === this.#batch.length) await this.#endBatch();
      if (this.#runs.length === 0) await this.#fillBatch(jobs);
      onStart?.();
      const running = (this.#batch[this.#runs.length] as RunInstance).run(request);
      this.#runs.push(running);
      return { running };
    });
    this.#turn = begun.catch(() => undefined);
    const { running } = await begun;
    return await running;
  }

  async #fillBatch(size: number): Promise<void> {
    const { series, output, signal } = this;
    if (series.file !== undefined) await releaseInspector();
    while (this.#batch.length < Math.min(size, this.#mostAtOnce)) {
      const instance = (series.file === undefined ? ownInstance : startInstance)(series, output, signal);
      const isFirst = this.#batch.push(instance) === 1;
      await instance.facts.catch(async (error: unknown) => {
        // Unless this is the first instance, kill it at once. Its exit handlers could otherwise remove files that the
        // other instances need.
        await instance.close(isFirst ? undefined : 0);
        this.#batch.pop();
        if (isFirst && this.#wasLoaded)
          output.write(`${series.file} is loaded again for each run, and failed to load this time.\n`);
        if (isFirst || signal.aborted) throw error;
        this.#mostAtOnce = this.#batch.length;
        output.write(
          `${series.file} cannot be loaded again while in use, so fewer runs are performed in parallel: ${messageOf(error).split('\n')[0]}\n`,
        );
      });
      this.#wasLoaded = true;
    }
  }

  async #endBatch(): Promise<void> {
    await Promise.allSettled(this.#runs);
    await Promise.all(this.#batch.map((instance) => instance.close()));
    [this.#batch, this.#runs] = [[], []];
  }
}
