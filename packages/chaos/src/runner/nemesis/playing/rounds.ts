// Decides what the player injects next. Each batch of faults is chosen only after the previous batch is over, and so
// depends on what that batch achieved.
import { hasEffect } from '../../history/fault-record.ts';
import { isPartition, showsNoTraffic } from '../faults/network/partition-evidence.ts';
import type { FaultToPlay } from '../interface/fault-plan.ts';
import { targetsOf } from '../interface/nodes.ts';
import { nameOfGoal } from '../planning/goals.ts';
import { laterTurn } from '../planning/turns.ts';
import { findUnmetGoals } from '../planning/unmet-goals.ts';
import type { Injector } from './injector.ts';
import type { PlayerOptions } from './play-plan.ts';

/**
 * Yields the plan first. Then it retries, one by one, the faults that have not taken effect or met their goal. Then it
 * adds mild faults while the run has too few operations.
 */
export function* roundsOf(options: PlayerOptions, injector: Injector): Generator<readonly FaultToPlay[]> {
  const { repeats = 0, run, environment, elapsedMs } = options;
  const attempts = new Map<string, number>();
  const again = (fault: FaultToPlay, startMs = elapsedMs()): FaultToPlay[] => {
    const attempt = (attempts.get(fault.id) ?? 1) + 1;
    attempts.set(fault.id, attempt);
    return [
      { ...fault, id: `${fault.id}.${attempt}`, startMs, stopMs: startMs + fault.stopMs - fault.startMs },
    ];
  };
  // A kind that never took effect would not meet its goal either.
  const hasWorked = ({ action }: FaultToPlay): boolean =>
    injector.ended.some(({ kind, status }) => kind === action.kind && status === 'installed');
  const isUnmet = ({ goal }: FaultToPlay): boolean =>
    run?.policy.awaitsRecovery === true && findUnmetGoals(run.view).some((one) => nameOfGoal(one) === goal);

  yield options.plan.faults;
  const faults = leaveOutUnfit(options, injector).filter(({ isFiller }) => isFiller !== true);
  for (let repeat = 1; repeat <= repeats; repeat++) {
    for (const fault of new Map(faults.map((each) => [each.action.kind, each])).values())
      if (fault.need === 'required' && !hasWorked(fault) && injector.mayWork(fault))
        yield again({ ...fault, action: laterTurn(fault.action, targetsOf(environment), repeat) });
    for (const fault of faults.filter(hasWorked)) if (isUnmet(fault)) yield again(fault);
    for (const fault of findDropped(options, injector)) if (injector.mayWork(fault)) yield again(fault);
  }
  // Keep injecting mild faults while the run collects more operations, because operations without faults would prove
  // little.
  const mild = faults.filter((fault) => hasWorked(fault) && injector.faultOf(fault)?.isSlow !== true);
  for (let at = 0; mild.length > 0 && run?.lacksOperations() === true; at++) {
    const fault = mild[at % mild.length] as FaultToPlay;
    yield again(fault, elapsedMs() + fault.stopMs - fault.startMs);
  }
}

/** The faults of a stored plan that have not been injected, in any attempt. */
export function findDropped({ plan }: PlayerOptions, { ended }: Injector): FaultToPlay[] {
  const wasInjected = (id: string): boolean =>
    ended.some((one) => one.id === id || one.id.startsWith(`${id}.`));
  return plan.isStored === true ? plan.faults.filter(({ id }) => !wasInjected(id)) : [];
}

/**
 * If the nodes never talk to each other, leaves out the faults on links, unless the test names them. Returns the
 * remaining faults.
 */
function leaveOutUnfit({ plan, run }: PlayerOptions, { ended }: Injector): readonly FaultToPlay[] {
  const cuts = ended.filter(isPartition);
  const isTested = ended.some(({ status }) => status === 'installed');
  if (!isTested || cuts.length === 0 || !cuts.every(showsNoTraffic)) return plan.faults;
  const ofLinks = ended.filter(
    (fault) => hasEffect(fault, 'cuts-links') || hasEffect(fault, 'degrades-links'),
  );
  const kinds = new Set(ofLinks.map(({ kind }) => kind).filter((kind) => !plan.named.includes(kind)));
  run?.leaveOut([...kinds].map((kind) => ({ kind, reason: 'the nodes sent each other nothing' })));
  return plan.faults.filter(({ action }) => !kinds.has(action.kind));
}
