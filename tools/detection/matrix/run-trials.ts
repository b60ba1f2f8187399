import { fork, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';

import { withBundle } from './bundle.ts';
import type { Trial, TrialResult } from './trial.ts';

/** The checkers' own time limits never pass in virtual time, so a run gets this much real time. */
const TRIAL_TIMEOUT_MS = 600_000;

export interface Finished extends TrialResult {
  readonly trial: Trial;
}

export interface PoolOptions {
  readonly workers: number;
  /** Where the runs with an unexpected verdict are kept. */
  readonly store: string;
  readonly onFinished?: (finished: Finished) => void;
}

/** Runs the trials in virtual time, in worker processes. The results have the order of the trials. */
export function runTrials(trials: readonly Trial[], options: PoolOptions): Promise<Finished[]> {
  return withBundle('virtual/worker.ts', async (program) => {
    const finished: Finished[] = [];
    const queue = trials.entries();
    const work = async (number: number): Promise<void> => {
      // Workers that shared a store would race for its link `latest`.
      const store = join(options.store, `worker${number}`);
      let worker: ChildProcess | undefined;
      for (const [at, trial] of queue) {
        if (worker?.connected !== true) worker = fork(program, [store], { execArgv: [] });
        finished[at] = { trial, ...(await ask(worker, trial)) };
        options.onFinished?.(finished[at]);
      }
      worker?.kill();
    };
    await Promise.all(Array.from({ length: options.workers }, (_, number) => work(number + 1)));
    return finished;
  });
}

function ask(worker: ChildProcess, trial: Trial): Promise<TrialResult> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => worker.kill('SIGKILL'), TRIAL_TIMEOUT_MS);
    const finish = (result: TrialResult): void => {
      clearTimeout(timer);
      worker.off('message', finish).off('disconnect', onEnd);
      resolve(result);
    };
    const onEnd = (): void => {
      const reason = worker.killed ? `the run took more than ${TRIAL_TIMEOUT_MS} ms` : 'the worker crashed';
      finish({ verdict: 'error', reasons: [reason] });
    };
    worker.on('message', finish).on('disconnect', onEnd).send(trial);
  });
}
