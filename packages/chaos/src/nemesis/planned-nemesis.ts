import type { Environment, FaultClass } from '../environment/environment.ts';
import { ChaosError } from '../errors.ts';
import type { Nemesis, NemesisContext } from './nemesis.ts';
import { runNemesis } from './run-nemesis.ts';
import {
  FAULT_GROUPS,
  readKinds,
  requestOf,
  type FaultAction,
  type FaultKind,
  type PlannedFault,
} from './schedule.ts';

/** The longest that late and repeated faults prolong a run. */
const OVERTIME_MS = 180_000;

export interface PlannedNemesisOptions {
  /** How often a kind of fault that was refused or left no evidence is tried again after the plan. Default 2. */
  readonly repeats?: number;
}

/**
 * Makes a nemesis from a plan. It requires every kind in the plan, and every kind requested from
 * `planFaults`, to take effect. If no kinds were requested, it plans again with those that the environment
 * and the system support.
 */
export function plannedNemesis(plan: readonly PlannedFault[], options: PlannedNemesisOptions = {}): Nemesis {
  const { repeats = 2 } = options;
  const { unplanned, replan } = requestOf(plan);
  const namesOf = (faults: readonly PlannedFault[]): FaultKind[] => [
    ...new Set([...faults.map(({ action }) => action.kind), ...unplanned.keys()]),
  ];
  const planFor = async (environment: Environment): Promise<readonly PlannedFault[]> => {
    if (replan === undefined) return plan;
    const readsClocks = await canReadClocks(environment);
    const can = (needed: FaultClass): boolean =>
      environment.capability(needed).available && (readsClocks || !needed.startsWith('clock'));
    const hasMembers = environment.pool !== undefined && environment.system.members !== undefined;
    return replan((planned) => {
      const action = can('clock-monotonic') ? planned : onWallClock(planned);
      const isFit =
        needsOf(action).every(can) && (hasMembers || !FAULT_GROUPS.membership.includes(action.kind));
      return isFit ? action : undefined;
    });
  };
  // A plan may be written by hand.
  readKinds(namesOf(plan));

  const run = async (context: NemesisContext): Promise<void> => {
    const { environment, recorder: sink, elapsedMs, signal, timeLimitMs = Infinity } = context;
    const skip = (id: string, kind: FaultKind, reason: string): void => {
      const record = { id, kind, nodes: [], description: kind, status: 'skipped', reason } as const;
      sink.startFault(record);
      sink.stopFault(record);
    };
    const faults = await planFor(environment);
    if (replan !== undefined && faults.length === 0)
      throw new ChaosError(
        'fault_unsupported',
        'no fault fits the time limit and this environment; the shortest needs about 8 s',
      );
    for (const [kind, reason] of unplanned) skip(`unplanned-${kind}`, kind, reason);
    for (const { id, action } of faults.filter(({ startMs }) => startMs >= timeLimitMs))
      skip(id, action.kind, 'it was planned for after the time limit');
    const due = faults
      .filter(({ startMs }) => startMs < timeLimitMs)
      .map((fault) => ({ ...fault, stopMs: Math.min(fault.stopMs, timeLimitMs) }));
    const untilMs = timeLimitMs + OVERTIME_MS;
    await runNemesis({ environment, plan: due, sink, elapsedMs, signal, repeats, untilMs });
  };
  return {
    names: namesOf(plan),
    ...(replan === undefined ? {} : { namesIn: async (environment) => namesOf(await planFor(environment)) }),
    overtimeMs: OVERTIME_MS,
    run,
  };
}

/** Without a node's own reading, a clock fault has no evidence. */
async function canReadClocks(environment: Environment): Promise<boolean> {
  const readings = await Promise.allSettled(environment.nodes.map(({ id }) => environment.readClock(id)));
  return !readings.some(
    (reading) =>
      reading.status === 'rejected' &&
      reading.reason instanceof ChaosError &&
      reading.reason.code === 'fault_unsupported',
  );
}

/** Restricts a jump to the wall clock, for an environment that cannot set monotonic clocks. */
function onWallClock(action: FaultAction): FaultAction {
  return action.kind === 'clock-jump'
    ? { ...action, setting: { ...action.setting, clocks: 'wall' } }
    : action;
}

function needsOf(action: FaultAction): readonly FaultClass[] {
  switch (action.kind) {
    case 'partition-halves':
    case 'partition-one':
    case 'partition-leader':
    case 'partition-majorities-ring':
      return ['partition'];
    case 'partition-one-way':
      return ['one-way-partition'];
    case 'kill':
    case 'member-replace':
    case 'member-empty':
      return ['kill'];
    case 'pause':
      return ['pause'];
    case 'clock-jump':
    case 'clock-drift':
      return action.setting.clocks === 'wall' ? ['clock-wall'] : ['clock-wall', 'clock-monotonic'];
    case 'member-add':
    case 'member-remove':
      return [];
  }
}
