// A restart repairs a worker that has stopped for good. If the runner cannot see which jobs are done, only the final reads show
// such a worker, so no restart may come between the faults of its dependencies and those reads.
import { isBackend, serviceOf, type Application, type Service } from '../../history/application.ts';
import type { Effect } from '../../history/effects.ts';
import { roleOfFault } from '../faults/index.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault, Target } from '../interface/fault.ts';

const RESTARTING: readonly Effect[] = ['stops', 'shuts-down', 'restarts', 'restarts-in-turn'];

/** What a fault does to an application, in the order of such a plan. A worker is any service but a backend. */
const IMPACTS = ['restarts a worker', 'may restart a worker', 'restarts none', 'hits a backend'] as const;
type Impact = (typeof IMPACTS)[number];

/** A plan that is cut off at a time limit spends at most this share of that time on restarts, so that it reaches the rest. */
const RESTART_SHARE = 1 / 4;

export function impactOn(
  application: Application,
  { action }: Pick<ScheduledFault, 'action'>,
  { effects = [], reach }: Pick<Fault, 'effects' | 'reach'> = {},
): Impact {
  // The planner gives a target even to the faults that hit every node.
  const hitsAll = reach === 'all' || effects.includes('restarts-in-turn');
  const aimed = hitsAll ? undefined : aimedService(application, action);
  // One or two nodes have no minority, so such a fault hits a larger service in their place.
  const isDiverted = (reach === 'minority' || reach === 'majority') && (aimed?.nodes.length ?? 0) < 3;
  const service = isDiverted ? undefined : aimed;
  if (service !== undefined && isBackend(application, service)) return 'hits a backend';
  if (!effects.some((effect) => RESTARTING.includes(effect))) return 'restarts none';
  return service !== undefined || hitsAll ? 'restarts a worker' : 'may restart a worker';
}

export function mayRestartWorker(impact: Impact): boolean {
  return impact === 'restarts a worker' || impact === 'may restart a worker';
}

function aimedService(application: Application, action: ScheduledFault['action']): Service | undefined {
  const { target } = action as { readonly target?: Target };
  const role = roleOfFault(action.kind);
  if (role !== undefined) return application.services.find(({ name }) => name.split('+').includes(role));
  const leading = target?.prefer === 'leader' && application.services.find(({ hasLeader }) => hasLeader);
  return leading || serviceOf(application, target?.node ?? '');
}

/**
 * The same faults, with the restarts of workers first and the faults of backends last. Faults that overlap stay together, and the
 * gaps stay in their places. `limitMs`: the time at which the run ends, wherever its plan is by then.
 */
export function withDependenciesLast(
  planned: readonly ScheduledFault[],
  application: Application,
  faults: readonly Fault[],
  limitMs = Infinity,
): ScheduledFault[] {
  const impactOf = (one: ScheduledFault): Impact =>
    impactOn(
      application,
      one,
      faults.find(({ name }) => name === one.action.kind),
    );
  const groups = groupOverlapping(planned);
  const rankOf = ({ faults: together }: Group): number =>
    Math.min(...together.map((one) => IMPACTS.indexOf(impactOf(one))));
  const ordered: ScheduledFault[] = [];
  let [atMs, place] = [0, 0];
  for (const { faults: together, startMs, stopMs } of groups.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const isRepetition = together.every((one) =>
      ordered.some(({ action }) => action.kind === one.action.kind),
    );
    if (atMs > RESTART_SHARE * limitMs && isRepetition && together.map(impactOf).some(mayRestartWorker))
      continue;
    atMs += (groups[place++] as Group).gapMs;
    for (const one of together) {
      const times = { startMs: atMs + one.startMs - startMs, stopMs: atMs + one.stopMs - startMs };
      ordered.push({ ...one, id: `f${ordered.length + 1}`, ...times });
    }
    atMs += stopMs - startMs;
  }
  return ordered;
}

/** Faults that overlap each other, and the gap before them. */
interface Group {
  readonly faults: ScheduledFault[];
  readonly gapMs: number;
  readonly startMs: number;
  stopMs: number;
}

function groupOverlapping(planned: readonly ScheduledFault[]): Group[] {
  const groups: Group[] = [];
  for (const fault of planned.toSorted((a, b) => a.startMs - b.startMs)) {
    const { startMs, stopMs } = fault;
    const last = groups.at(-1);
    if (last === undefined || startMs >= last.stopMs)
      groups.push({ faults: [fault], gapMs: startMs - (last?.stopMs ?? 0), startMs, stopMs });
    else {
      last.faults.push(fault);
      last.stopMs = Math.max(last.stopMs, stopMs);
    }
  }
  return groups;
}
