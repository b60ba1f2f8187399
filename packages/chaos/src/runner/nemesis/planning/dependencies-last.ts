// A restart repairs a worker that is permanently stuck. If the runner cannot see which jobs are done, only the final
// reads reveal such a worker. A worker must therefore not be restarted between the faults of its dependencies and the
// final reads.
import {
  dependentsOf,
  isBackend,
  isConnected,
  serviceOf,
  type Application,
  type Service,
} from '../../history/application.ts';
import type { Effect } from '../../history/effects.ts';
import { roleOfFault } from '../faults/index.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import { asPlanned, type Fault, type Target } from '../interface/fault.ts';

const RESTARTING: readonly Effect[] = ['stops', 'shuts-down', 'restarts', 'restarts-in-turn'];

/**
 * The rank of each class of fault in the reordered plan; lower ranks come first. The restart of a dependency has the
 * rank `dependency` plus the length of the longest chain of services that need it.
 */
const PLACES = {
  worker: 0,
  anyService: 1,
  unconnected: 2,
  dependency: 3,
  noRestart: 100,
  backend: 101,
} as const;

/**
 * If the run ends at a time limit, repeated restarts of workers are dropped after this share of the time, so that the
 * run still reaches the faults of the dependencies.
 */
const RESTART_SHARE = 1 / 4;

/**
 * The rank of a fault in the reordered plan. A fault comes after the restarts of all services that it may leave stuck.
 */
export function placeOf(
  application: Application,
  { action }: Pick<ScheduledFault, 'action'>,
  { effects = [], reach }: Pick<Fault, 'effects' | 'reach'> = {},
): number {
  // The planner gives a target even to the faults that hit every node.
  const hitsAll = reach === 'all' || effects.includes('restarts-in-turn');
  const aimed = hitsAll ? undefined : aimedService(application, action);
  // A service with one or two nodes has no minority, so a fault on a minority or majority hits a larger service.
  const isDiverted = (reach === 'minority' || reach === 'majority') && (aimed?.nodes.length ?? 0) < 3;
  const service = isDiverted ? undefined : aimed;
  if (service !== undefined && isBackend(application, service)) return PLACES.backend;
  if (!effects.some((effect) => RESTARTING.includes(effect))) return PLACES.noRestart;
  if (service === undefined) return hitsAll ? PLACES.worker : PLACES.anyService;
  const depth = depthOf(application, service);
  if (depth > 0) return PLACES.dependency + depth;
  // A service without known connections may still be needed by others that have not called it yet.
  return isConnected(application, service) ? PLACES.worker : PLACES.unconnected;
}

/** Here, every service that is not a backend counts as a worker. */
export function mayRestartWorker(place: number): boolean {
  return place < PLACES.noRestart;
}

export function hitsDependency(place: number): boolean {
  return place >= PLACES.dependency && place !== PLACES.noRestart;
}

/** The length of the longest chain of services that need this one. */
function depthOf(application: Application, service: Service, path: readonly Service[] = []): number {
  const dependents = dependentsOf(application, service).filter((one) => !path.includes(one));
  return Math.max(0, ...dependents.map((one) => 1 + depthOf(application, one, [...path, service])));
}

function aimedService(application: Application, action: ScheduledFault['action']): Service | undefined {
  const { target } = action as { readonly target?: Target };
  const role = roleOfFault(action.kind);
  if (role !== undefined) return application.services.find(({ name }) => name.split('+').includes(role));
  const leading = target?.prefer === 'leader' && application.services.find(({ hasLeader }) => hasLeader);
  return leading || serviceOf(application, target?.node ?? '');
}

/**
 * Reorders the faults so that the restarts of workers come first and the faults of dependencies last. Faults that
 * overlap stay together, and the gaps keep their order. `limitMs` is the time at which the run ends, even if its plan
 * is unfinished.
 */
export function withDependenciesLast(
  planned: readonly ScheduledFault[],
  application: Application,
  faults: readonly Fault[],
  limitMs = Infinity,
): ScheduledFault[] {
  const placeIn = (one: ScheduledFault): number => placeOf(application, one, asPlanned(faults, one.action));
  const groups = groupOverlapping(planned);
  const rankOf = ({ faults: together }: Group): number => Math.min(...together.map(placeIn));
  const ordered: ScheduledFault[] = [];
  let [atMs, gaps] = [0, 0];
  for (const { faults: together, startMs, stopMs } of groups.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const isRepetition = together.every((one) =>
      ordered.some(({ action }) => action.kind === one.action.kind),
    );
    if (atMs > RESTART_SHARE * limitMs && isRepetition && together.map(placeIn).some(mayRestartWorker))
      continue;
    atMs += (groups[gaps++] as Group).gapMs;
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
