import { messageOf } from '../../../packages/chaos/src/errors.ts';
import { judgeShrinking } from './shrinking.ts';
import type { Outcome, Run, Subject } from './subject.ts';

interface RunOptions {
  readonly firstSeed: number;
  readonly jobs: number;
  /** Whether each run that catches a bug is shrunk. */
  readonly shrinks?: boolean;
  readonly onRun?: (run: Run, done: number, total: number) => void;
}

/** Runs each subject on its seeds. The results have the order of the subjects. */
export async function runAll(
  subjects: readonly Subject[],
  { firstSeed, jobs, shrinks = false, onRun }: RunOptions,
): Promise<Run[]> {
  const trials = subjects.flatMap((subject) =>
    Array.from({ length: subject.seeds }, (_, at) => ({ subject, seed: firstSeed + at })),
  );
  const runs: Run[] = [];
  const waiting = trials.entries();
  let done = 0;
  const work = async (job: number): Promise<void> => {
    for (const [at, { subject, seed }] of waiting) {
      const begin = performance.now();
      const outcome = await subject.run(seed, job).catch((error: unknown): Outcome => ({
        verdict: 'error',
        isCaught: false,
        seconds: (performance.now() - begin) / 1000,
        reason: messageOf(error),
      }));
      const shrink = shrinks && outcome.isCaught ? outcome.shrink : undefined;
      runs[at] = { subject, seed, ...outcome, ...(shrink && { shrunk: await judgeShrinking(shrink) }) };
      onRun?.(runs[at], ++done, trials.length);
    }
  };
  await Promise.all(Array.from({ length: jobs }, (_, job) => work(job)));
  return runs;
}
