import { fork, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';

import type { Outcome, Subject } from '../../driver/subject.ts';
import { withBundle } from './bundle.ts';
import type { WorkloadName } from './defects.ts';
import { isDefect, isInMatrix, type Trial, type Variant } from './trial.ts';

/** The checkers' own time limits never pass in virtual time, so a run gets this much real time. */
const TRIAL_TIMEOUT_MS = 600_000;

export interface Selection {
  readonly defects: readonly Variant[];
  readonly workloads: readonly WorkloadName[];
  readonly nodes: readonly string[];
  /** For each defect, workload and node. The correct server gets twice as many for each workload. */
  readonly seeds: number;
  /** Whether the system has `status`; `alternate` gives it to odd seeds. */
  readonly status: 'alternate' | 'always' | 'never';
}

type RunTrial = (trial: Trial, job: number) => Promise<Outcome>;

/** A defect must be INVALID in 9 runs of 10 on each node. The correct server must be VALID in 19 of 20. */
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
      // Workers that shared a store would race for its link `latest`.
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
