import { fork, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';

import type { Outcome, Subject } from '../../driver/subject.ts';
import { withBundle } from './bundle.ts';
import type { WorkloadName } from './defects.ts';
import { isDefect, isInMatrix, type Trial, type Variant } from './trial.ts';

/**
 * The real time that a run may take. It is needed because the checkers' own time limits never expire in virtual time.
 */
const TRIAL_TIMEOUT_MS = 600_000;

export interface Selection {
  readonly defects: readonly Variant[];
  readonly workloads: readonly WorkloadName[];
  readonly nodes: readonly string[];
  /**
   * The number of seeds for each combination of defect, workload and node. The correct server gets twice as many seeds
   * for each workload.
   */
  readonly seeds: number;
  /** Whether the system has a `status` function. With `alternate`, it has one only for odd seeds. */
  readonly status: 'alternate' | 'always' | 'never';
}

type RunTrial = (trial: Trial, job: number) => Promise<Outcome>;

/**
 * A defect must be judged INVALID in 9 of 10 runs on each node. The correct server must be judged VALID in 19 of 20
 * runs.
 */
export function matrixSubjects(
  { defects, workloads, nodes, seeds, status }: Selection,
  run: RunTrial,
): Subject[] {
  const subjectOf = (variant: Variant, workload: WorkloadName, node?: string): Subject => ({
    set: 'matrix',
    name: `${variant} ${workload} ${node ?? ''}`.trim(),
    isCorrect: node === undefined,
    leastShare: node === undefined ? 0.95 : 0.9,
    seeds: node === undefined ? 2 * seeds : seeds,
    run: (seed, job) => {
      const hasStatus = status === 'alternate' ? seed % 2 === 1 : status === 'always';
      return run(
        { variant, workload, node: node ?? (nodes[seed % nodes.length] as string), seed, hasStatus },
        job,
      );
    },
  });
  return defects.flatMap((variant) =>
    workloads
      .filter((workload) => isInMatrix(variant, workload))
      .flatMap((workload) =>
        isDefect(variant)
          ? nodes.map((node) => subjectOf(variant, workload, node))
          : subjectOf(variant, workload),
      ),
  );
}

export function withMatrix(
  selection: Selection,
  store: string,
  use: (subjects: Subject[]) => Promise<void>,
): Promise<void> {
  return withWorkers(store, (run) => use(matrixSubjects(selection, run)));
}

/** Runs trials in virtual time, in a worker process for each job. `store` keeps the runs with an unexpected verdict. */
export function withWorkers<Result>(store: string, use: (run: RunTrial) => Promise<Result>): Promise<Result> {
  return withBundle('virtual/worker.ts', async (program) => {
    const workers = new Map<number, ChildProcess>();
    const run: RunTrial = (trial, job) => {
      let worker = workers.get(job);
      // Each worker has its own store, because workers would race to update the link `latest` in a shared store.
      if (worker?.connected !== true)
        worker = fork(program, [join(store, `worker${job + 1}`)], { execArgv: [] });
      workers.set(job, worker);
      return ask(worker, trial);
    };
    return await use(run).finally(() => workers.forEach((worker) => worker.kill()));
  });
}

function ask(worker: ChildProcess, trial: Trial): Promise<Outcome> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => worker.kill('SIGKILL'), TRIAL_TIMEOUT_MS);
    const finish = (outcome: Outcome): void => {
      clearTimeout(timer);
      worker.off('message', finish).off('disconnect', onEnd);
      resolve(outcome);
    };
    const onEnd = (): void => {
      const reason = worker.killed ? `the run took more than ${TRIAL_TIMEOUT_MS} ms` : 'the worker crashed';
      finish({ verdict: 'error', isCaught: false, seconds: 0, reason });
    };
    worker.on('message', finish).on('disconnect', onEnd).send(trial);
  });
}
