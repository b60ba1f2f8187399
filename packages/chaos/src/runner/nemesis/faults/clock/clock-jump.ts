import type { Random } from '../../../../util/random.ts';
import type { ClockSetting } from '../../../environment/environment.ts';
import type { Fault, FaultContext } from '../../interface/fault.ts';
import { CLOCK_FAULT, STEP_BACK, type ClockPlan, type ClockState } from './clock-fault.ts';

type Clocks = ClockSetting['clocks'];

/** The clock of a node jumps. */
export const clockJump: Fault<ClockPlan, ClockState> = {
  ...CLOCK_FAULT,
  name: 'clock-jump',
  plan: (context) => {
    const { random, electionTimeoutMs, preset } = context;
    const clocks =
      (preset?.['clocks'] as Clocks | undefined) ?? (random.fraction() < 0.5 ? 'wall' : 'wall-and-monotonic');
    const offsetMs =
      (preset?.['offsetMs'] as number | undefined) ?? Math.round(jump(clocks, electionTimeoutMs, random));
    return { target: context.target(0.5), setting: { offsetMs, rate: 1, clocks } };
  },
  prepare: async (plan, context) => {
    await awaitUsedTimes(plan.setting, context);
    return await CLOCK_FAULT.prepare(plan, context);
  },
};

/**
 * Before a short step back, lets the node work undisturbed for as long as the step. Otherwise the node would land in
 * the previous fault, during which it was down or had another time. A brief run has no time for this wait.
 */
async function awaitUsedTimes({ offsetMs }: ClockSetting, context: FaultContext): Promise<void> {
  const { run } = context;
  if (run === undefined || run.policy.isBrief || offsetMs >= 0 || offsetMs < STEP_BACK.offsetMs) return;
  const quietMs = Math.max(0, (run.now() - run.view.faults.healedAt) / 1e6);
  if (quietMs < -offsetMs) await context.wait(-offsetMs - quietMs);
}

/**
 * Chooses the size of a jump: several election timeouts. A monotonic clock only jumps forward, while a wall clock may
 * jump by up to minutes in either direction.
 */
function jump(clocks: Clocks, electionMs: number, random: Random): number {
  if (clocks === 'wall-and-monotonic') return electionMs * (3 + 9 * random.fraction());
  const sign = random.fraction() < 0.5 ? -1 : 1;
  return sign * electionMs * (4 + 236 * random.fraction() ** 2);
}
