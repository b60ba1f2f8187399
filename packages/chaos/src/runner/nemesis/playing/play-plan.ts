// Plays a plan. For each fault, the player injects it, waits for the system's reaction, heals it, and waits for the
// system to recover.
import { pauseFor } from '../../../util/pause-for.ts';
import type { FaultToPlay, Plan } from '../interface/fault-plan.ts';
import { Injector, type InjectorOptions } from './injector.ts';
import { findDropped, roundsOf } from './rounds.ts';
import { dueMsOf, stepsOf } from './steps.ts';
import { SystemWaits, type WaitOptions } from './system-waits.ts';

export interface PlayerOptions extends InjectorOptions, WaitOptions {
  readonly plan: Pick<Plan, 'faults' | 'named' | 'isStored' | 'gapMs'>;
  /**
   * How many times a required kind of fault is retried after the plan has ended, if the fault was refused or no effect
   * was observed. Default 0.
   */
  readonly repeats?: number;
  /** A fault that could not end by this time is skipped. Default: there is no such time. */
  readonly untilMs?: number;
  /**
   * After this time, the plan ends as soon as no fault is active. Until then, a new fault may still begin if it
   * overlaps an active fault.
   */
  readonly lastStartMs?: number;
  /** A filler that could not end by this time is dropped. */
  readonly fillsUntilMs?: number;
}

/**
 * The minimum gap between two faults. It also gives a system time to become ready for a change that it has just
 * refused.
 */
const QUIET_MS = 1000;
/** The gap under a policy with short gaps, provided that the system serves again by then. */
const QUIET_IN_SERVICE_MS = 300;

/**
 * Plays the plan. A fault that cannot be injected is recorded, and does not end the run. All faults are undone before
 * the returned promise settles. The promise rejects only if a fault could not be undone, or if one of a fault's
 * functions did not return.
 */
export async function playPlan(options: PlayerOptions): Promise<void> {
  const { plan, signal, elapsedMs, wait = pauseFor, untilMs = Infinity, lastStartMs = Infinity } = options;
  const injector = new Injector(options);
  const system = new SystemWaits(options, injector);
  const activeOf = (fault: FaultToPlay) => injector.active.find(({ planned }) => planned === fault);
  let quietUntilMs = 0;
  try {
    await injector.check(plan.faults);
    for (const round of roundsOf(options, injector))
      for (const step of stepsOf(round)) {
        const { fault, what } = step;
        const active = activeOf(fault);
        if (what === 'stop' && active === undefined) continue;
        const endMs = Math.max(elapsedMs(), fault.startMs) + fault.stopMs - fault.startMs;
        if (what === 'start' && fault.isFiller === true && endMs > (options.fillsUntilMs ?? Infinity))
          continue;
        const restMs = dueMsOf(step, injector.active, quietUntilMs) - elapsedMs();
        if (restMs > 0 && !signal.aborted) await wait(restMs, signal);
        if (signal.aborted) return;
        if (active === undefined) {
          if (elapsedMs() >= lastStartMs && injector.active.length === 0)
            return leaveOutRest(options, injector);
          if (!(await system.awaitTurn(round.filter((other) => overlaps(other, fault))))) return;
          if (!(await system.awaitLoad(fault)) || signal.aborted) return;
          if (elapsedMs() + fault.stopMs - fault.startMs <= untilMs)
            await injector.start(fault, system.expect);
          else injector.skip(fault, 'earlier faults took too long');
          if (activeOf(fault) === undefined) quietUntilMs = elapsedMs() + QUIET_MS;
        } else {
          await injector.stop(active, await system.awaitReaction(active));
          await system.awaitRestart(active);
          const healedMs = elapsedMs();
          const serves = options.policy?.gaps === 'short' && (await system.awaitService(QUIET_MS));
          quietUntilMs = healedMs + (serves ? QUIET_IN_SERVICE_MS : (plan.gapMs ?? QUIET_MS));
          if (!(await system.awaitRecovery(active))) return;
        }
      }
  } finally {
    await injector.healAll();
    reportDropped(options, findDropped(options, injector));
  }
}

/**
 * Reports as left out the kinds of faults that were not reached before the time limit. A kind that the test names is
 * not reported, and stays required.
 */
function leaveOutRest({ plan, run }: PlayerOptions, { ended }: Injector): void {
  const rest = [...new Set(plan.faults.map(({ action }) => action.kind))].filter(
    (kind) => !plan.named.includes(kind) && ended.every((fault) => fault.kind !== kind),
  );
  if (ended.some(({ status }) => status === 'installed'))
    run?.leaveOut(
      rest.map((kind) => ({ kind, reason: 'the time limit was reached before its turn', lacksTime: true })),
    );
}

function reportDropped({ run }: PlayerOptions, dropped: readonly FaultToPlay[]): void {
  const [first] = dropped;
  if (run === undefined || first === undefined) return;
  const { reason = 'the run stopped injecting faults before its turn' } = run.view.faults.get(first.id) ?? {};
  const more = dropped.length > 1 ? `, nor were ${dropped.length - 1} more` : '';
  run.report(
    'fault_without_effect',
    `the plan's fault ${first.id} (${first.action.kind}) was not injected${more}: ${reason}`,
  );
}

function overlaps(a: FaultToPlay, b: FaultToPlay): boolean {
  return a.startMs < b.stopMs && b.startMs < a.stopMs;
}
