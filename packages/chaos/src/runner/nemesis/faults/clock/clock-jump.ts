import type { Random } from '../../../../util/random.ts';
import type { ClockSetting } from '../../../environment/environment.ts';
import type { Fault } from '../../interface/fault.ts';
import { CLOCK_FAULT, type ClockPlan, type ClockState } from './clock-fault.ts';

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
};

/**
 * Chooses the size of a jump: several election timeouts. A monotonic clock only jumps forward, while a wall clock may
 * jump by up to minutes in either direction.
 */
function jump(clocks: Clocks, electionMs: number, random: Random): number {
  if (clocks === 'wall-and-monotonic') return electionMs * (3 + 9 * random.fraction());
  const sign = random.fraction() < 0.5 ? -1 : 1;
  return sign * electionMs * (4 + 236 * random.fraction() ** 2);
}
