import { pauseFor } from '../../../util/pause-for.ts';
import type { Environment } from '../../environment/environment.ts';
import { describeApplication } from '../../history/application.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { Nemesis } from '../../nemesis/interface/nemesis.ts';
import type { Policy } from '../../nemesis/interface/policy.ts';
import { findApplication, servicesOf } from '../../nemesis/planning/services-of.ts';
import type { HistoryCheck } from '../../verdict/history-check.ts';
import { declaresDone } from '../../workloads/built-in.ts';
import { hasJobs } from '../../workloads/has-jobs.ts';
import { CONVERGENCE_MS } from '../../workloads/options.ts';
import type { Workload } from '../../workloads/workload.ts';
import type { Progress } from '../output/progress.ts';
import { AcceptedWork } from './accepted-work.ts';
import { probeOf, type WorkProbe } from './work-probes.ts';
import type { WorkloadRunner } from './workload-runner.ts';

/** Services connect to each other only once they have work. */
const WARM_UP_MS = 1000;
/**
 * How long a backlog may make no progress, as a multiple of `recoveryMs`. Queues take up to a minute and a half to
 * retry a job that its worker has lost.
 */
export const BACKLOG_FACTOR = 3;

interface WatchParts {
  readonly environment: Environment;
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly recorder: Recorder;
  readonly check: HistoryCheck;
  readonly progress: Progress;
  readonly nemesis: Nemesis | undefined;
  readonly policy: Policy;
  readonly signal: AbortSignal;
}

export interface WatchedWork {
  /** The waits for the jobs of an application, or of any system whose workload declares `done`. */
  readonly work?: AcceptedWork | undefined;
  /** Set if no job got done even without faults. Faults could then not be judged, so none must be injected. */
  readonly problem?: string;
}

/** Called while the clients work, before the first fault. Also records the dependencies between the services. */
export async function watchWork(parts: WatchParts): Promise<WatchedWork> {
  const { environment, workload, recorder, check, progress, signal, nemesis } = parts;
  const isApplication = servicesOf(environment) !== undefined;
  const hasFaults = nemesis !== undefined && nemesis.names?.length !== 0;
  const isWanted = declaresDone(workload) || (isApplication && hasFaults);
  const probe = isWanted && hasJobs(workload) ? probeOf(workload) : undefined;
  const work =
    check.view.run?.waived.includes('liveness') === true ? undefined : probe && followWork(probe, parts);
  const [undone] = hasFaults
    ? await Promise.all([work?.calibrate(), isApplication && pauseFor(WARM_UP_MS, signal)])
    : [];
  const application = await findApplication(environment);
  if (application !== undefined) {
    const description = describeApplication(application);
    recorder.note({ kind: 'services', description, application });
    progress.print(`Services: ${description}.`);
  }
  if (undone === undefined) return { work };
  return {
    problem: `no fault was injected, because even without faults ${undone}; if the jobs only take longer, raise the workload's convergenceMs, and otherwise correct its \`done\``,
  };
}

function followWork(probe: WorkProbe, parts: WatchParts): AcceptedWork {
  const { workload, clients, recorder, check, progress, signal } = parts;
  const { waived = [], recoveryMs = 0 } = check.view.run ?? {};
  // Do not wait for the backlog if the run has a time limit. Do not wait if durability is waived either, because lost
  // work would never finish.
  const awaitsBacklog = parts.policy.extendsTime && !waived.includes('durability');
  return new AcceptedWork({
    backlogMs: awaitsBacklog ? BACKLOG_FACTOR * recoveryMs : undefined,
    probe,
    recorder,
    view: check.view,
    nowMs: clients.nowMs,
    signal,
    convergenceMs: workload.convergenceMs ?? CONVERGENCE_MS,
    alone: (step) => clients.readAlone(step, signal),
    onWaiting: (what, detail) => progress.holdsFaultsFor(what, detail),
  });
}
