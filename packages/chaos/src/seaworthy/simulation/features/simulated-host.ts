import { SeededRandom } from '@seaworthy/core/testing';

import { ComputerClock, ProcessClock } from '../../../simulator/engine/world/node-clock.ts';
import { simulatedAgent } from '../clients/simulated-agent.ts';
import type { StoreWorld } from '../store-world.ts';
import { Host } from './host.ts';

/** The time on the operator's wall clock at the start of the run. */
const WALL_MS = 1_800_000_000_000;

/** A {@link Host} in a simulated world. */
export function simulatedHost(world: StoreWorld): Host {
  const loop = world.clientLoop();
  const host = new Host(world, {
    clock: new ProcessClock(new ComputerClock(world.scheduler, WALL_MS), loop),
    nowMs: () => world.scheduler.nowMs,
    random: new SeededRandom(world.random.uint32()),
    agent: simulatedAgent(),
  });
  host.onClose(() => loop.close());
  return host;
}
