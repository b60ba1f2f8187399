import { pauseFor } from '../../../util/pause-for.ts';
import type { Environment } from '../../environment/environment.ts';
import { describeApplication } from '../../history/application.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { Nemesis } from '../../nemesis/interface/nemesis.ts';
import type { Policy } from '../../nemesis/interface/policy.ts';
import { findApplication, servicesOf } from '../../nemesis/planning/services-of.ts';
import type { HistoryCheck } from '../../verdict/history-check.ts';
import { CONVERGENCE_MS } from '../../workloads/options.ts';
import type { Workload } from '../../workloads/workload.ts';
import type { Progress } from '../output/progress.ts';
import { AcceptedWork } from './accepted-work.ts';
import type { SecondInstance } from './second-instance.ts';
import { needsChecker, probeOf } from './work-probes.ts';
import type { WorkloadRunner } from './workload-runner.ts';

/** Services connect to each other only once they have work. */
const WARM_UP_MS = 1000;
/** In times for a recovery. Queues take up to a minute and a half to repeat a job that its worker has lost. */
const BACKLOG_FACTOR = 3;

interface WatchParts {
  readonly environment: Environment;
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly recorder: Recorder;
  readonly check: HistoryCheck;
  readonly second: SecondInstance | undefined;
  readonly progress: Progress;
  readonly nemesis: Nemesis | undefined;
  readonly policy: Policy;
  readonly signal: AbortSignal;
}

/** Notes what the services of an application need, while its clients work and before its first fault. Returns the waits for its work. */
export async function watchApplication(parts: WatchParts): Promise<AcceptedWork | undefined> {
  const { environment, recorder, check, progress, signal, nemesis } = parts;
  if (servicesOf(environment) === undefined) return undefined;
  const hasFaults = nemesis !== undefined && nemesis.names?.length !== 0;
  const isAwaited = hasFaults && check.view.run?.waived.includes('liveness') !== true;
  const work = isAwaited ? followWork(parts) : undefined;
  await Promise.all([work?.calibrate(), hasFaults && pauseFor(WARM_UP_MS, signal)]);
  const application = await findApplication(environment);
  if (application === undefined) return undefined;
  const description = describeApplication(application);
  recorder.note({ kind: 'services', description, application });
  progress.print(`Services: ${description}.`);
  return work;
}

function followWork(parts: WatchParts): AcceptedWork | undefined {
  const { workload, clients, recorder, check, progress, signal } = parts;
  const probe = probeOf(workload, recorder, parts.second);
  if (probe === undefined) return undefined;
  const { waived = [], recoveryMs = 0 } = check.view.run ?? {};
  // A run with a time limit has no time for the backlog, and lost work is never done.
  const awaitsBacklog = parts.policy.extendsTime && !waived.includes('durability');
  return new AcceptedWork({
    backlogMs: awaitsBacklog ? BACKLOG_FACTOR * recoveryMs : undefined,
    probe,
    isInferred: needsChecker(workload),
    recorder,
    view: check.view,
    signal,
    convergenceMs: workload.convergenceMs ?? CONVERGENCE_MS,
    alone: (step) => clients.readAlone(step, signal),
    onWaiting: (what) => progress.holdsFaultsFor(what),
    onUnseen: (why) => {
      recorder.note({
        kind: 'unseen-work',
        description: `whether accepted work gets done after each fault, as ${why}`,
      });
    },
  });
}
