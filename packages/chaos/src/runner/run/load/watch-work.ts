import { pauseFor } from '../../../util/pause-for.ts';
import type { Environment } from '../../environment/environment.ts';
import { describeApplication, isConnected, type Application } from '../../history/application.ts';
import type { Assumption } from '../../history/assumption.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { Nemesis } from '../../nemesis/interface/nemesis.ts';
import type { Policy } from '../../nemesis/interface/policy.ts';
import { findApplication, servicesOf } from '../../nemesis/planning/services-of.ts';
import type { HistoryCheck } from '../../verdict/history-check.ts';
import { builtInOptions, declaresDone } from '../../workloads/built-in.ts';
import { CONVERGENCE_MS } from '../../workloads/options.ts';
import type { Workload } from '../../workloads/workload.ts';
import type { Progress } from '../output/progress.ts';
import { AcceptedWork } from './accepted-work.ts';
import { hasJobs, probeOf } from './work-probes.ts';
import type { WorkloadRunner } from './workload-runner.ts';

/** Services connect to each other only once they have work. */
const WARM_UP_MS = 1000;
/**
 * How long a backlog may make no progress, as a multiple of `recoveryMs`. Queues take up to a minute and a half to
 * retry a job that its worker has lost.
 */
export const BACKLOG_FACTOR = 3;

const NO_DONE = {
  why: 'the workload has no `done`',
  remedy: "Give the workload `done`, or `done: 'acknowledged'` if the system does no work in the background.",
};

interface WatchParts {
  readonly environment: Environment;
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly recorder: Recorder;
  readonly check: HistoryCheck;
  readonly progress: Progress;
  readonly nemesis: Nemesis | undefined;
  readonly policy: Policy;
  readonly assume: (assumption: Assumption) => void;
  readonly signal: AbortSignal;
}

/**
 * Called while the clients work, before the first fault. Records the dependencies between the services of an
 * application. Returns the waits for the jobs of an application, or of any system whose workload declares `done`.
 */
export async function watchWork(parts: WatchParts): Promise<AcceptedWork | undefined> {
  const { environment, workload, recorder, check, progress, signal, nemesis } = parts;
  const isApplication = servicesOf(environment) !== undefined;
  const hasFaults = nemesis !== undefined && nemesis.names?.length !== 0;
  const isWanted = hasJobs(workload) && (declaresDone(workload) || (isApplication && hasFaults));
  const work =
    isWanted && check.view.run?.waived.includes('liveness') !== true ? followWork(parts) : undefined;
  const isUndeclared = builtInOptions(workload) === undefined && workload.done === undefined;
  if (work === undefined ? isApplication && isUndeclared : !work.isSeen) noteUnseen(parts, NO_DONE);
  if (hasFaults) await Promise.all([work?.calibrate(), isApplication && pauseFor(WARM_UP_MS, signal)]);
  let application = await findApplication(environment);
  // Keep watching the traffic if the runner cannot see the jobs. It has then not waited for any job to finish, and a
  // worker may call a service only late in a job.
  const end =
    performance.now() +
    (hasFaults && work?.isSeen === false ? (workload.convergenceMs ?? CONVERGENCE_MS) : 0);
  while (
    application !== undefined &&
    !isAllConnected(application) &&
    performance.now() < end &&
    !signal.aborted
  ) {
    await pauseFor(WARM_UP_MS, signal);
    application = await findApplication(environment);
  }
  if (application === undefined) return work;
  const description = describeApplication(application);
  recorder.note({ kind: 'services', description, application });
  progress.print(`Services: ${description}.`);
  return work;
}

function isAllConnected(application: Application): boolean {
  return application.services.every((service) => isConnected(application, service));
}

function followWork(parts: WatchParts): AcceptedWork {
  const { workload, clients, recorder, check, progress, signal } = parts;
  const { waived = [], recoveryMs = 0 } = check.view.run ?? {};
  // Do not wait for the backlog if the run has a time limit. Do not wait if durability is waived either, because lost
  // work would never finish.
  const awaitsBacklog = parts.policy.extendsTime && !waived.includes('durability');
  const remedy =
    "If the jobs only take longer, raise the workload's `convergenceMs`. Otherwise correct `done`.";
  return new AcceptedWork({
    backlogMs: awaitsBacklog ? BACKLOG_FACTOR * recoveryMs : undefined,
    probe: probeOf(workload),
    recorder,
    view: check.view,
    nowMs: clients.nowMs,
    signal,
    convergenceMs: workload.convergenceMs ?? CONVERGENCE_MS,
    alone: (step) => clients.readAlone(step, signal),
    onWaiting: (what) => progress.holdsFaultsFor(what),
    onUnseen: (why) => noteUnseen(parts, { why, remedy }),
  });
}

function noteUnseen({ recorder, assume }: WatchParts, { why, remedy }: typeof NO_DONE): void {
  recorder.note({ kind: 'unseen-work', description: 'whether accepted work gets done after each fault' });
  const message = `The runner could not see which jobs are done, because ${why}. It assumed that no fault left a worker stuck, which a later restart would have hidden.`;
  assume({ code: 'unseen_work', message, remedy });
}
