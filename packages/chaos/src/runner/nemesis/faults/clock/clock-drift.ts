import type { Fault } from '../../interface/fault.ts';
import { CLOCK_FAULT, type ClockPlan, type ClockState } from './clock-fault.ts';

/** The clocks of a node run too fast or too slowly. */
export const clockDrift: Fault<ClockPlan, ClockState> = {
  ...CLOCK_FAULT,
  name: 'clock-drift',
  unsupported: async (environment) =>
    (await CLOCK_FAULT.unsupported(environment)) ??
    (environment.name === 'docker' && environment.system.runtime !== 'node'
      ? 'in a container, only the clock of a Node.js program can drift'
      : undefined),
  plan: (context) => {
    const { random } = context;
    const rate = random.fraction() < 0.5 ? 0.4 + 0.3 * random.fraction() : 1.5 + random.fraction();
    const setting = {
      offsetMs: 0,
      rate: Math.round(rate * 100) / 100,
      clocks: 'wall-and-monotonic',
    } as const;
    return { target: context.target(0.5), setting };
  },
};
