// From outside, a job that is late looks like a job that is lost, and a restart hides a worker that was stuck. Only the
// test can say when accepted work is done, so a test that does not say it is refused.
import { ChaosError } from '../../../errors.ts';
import { builtInOptions, hasDone, lineWithOptions } from '../../workloads/built-in.ts';
import { hasJobs } from '../../workloads/has-jobs.ts';
import type { Workload } from '../../workloads/workload.ts';

/** Throws `bad_arguments` if a workload of the test's own has no `done`. */
export function requireDone(workload: Workload): void {
  if (hasDone(workload) || builtInOptions(workload) !== undefined) return;
  throw missingDone(
    `the workload ${workload.name} does not say when an acknowledged write is done. Add one of these lines to the workload`,
    (done) => `done: ${done},`,
  );
}

/** Throws `bad_arguments` if the runner could not tell when an application has finished the jobs of this workload. */
export function requireDoneOfApplication(workload: Workload): void {
  // The growth of a counter shows which of its adds are done.
  if (workload.done !== undefined || workload.name === 'counter' || !hasJobs(workload)) return;
  throw missingDone(
    `the system has several services, so the workload ${workload.name} must say when an acknowledged write is done. Write one of these lines in the test file, and import workloads from @seaworthy/chaos/runner`,
    (done) => lineWithOptions(workload, { done }),
  );
}

function missingDone(problem: string, lineWith: (done: string) => string): ChaosError {
  const lines = [
    `done: ${problem}.`,
    'If the system does no work in the background:',
    `  ${lineWith("'acknowledged'")}`,
    'If it finishes a write later, name a read that shows whether it has, for example:',
    `  ${lineWith("{ ask: { f: 'read' }, when: (result, job) => result.includes(job.value) }")}`,
  ];
  return new ChaosError('bad_arguments', lines.join('\n'));
}
