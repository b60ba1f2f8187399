import type { ClockReading } from '../../environment.ts';
import { runIn, type NodeHost } from '../../shell.ts';

/** A reading of a node whose runtime may keep a clock of its own. */
export interface RuntimeClockReading extends ClockReading {
  /** A note for the user on which of the runtime's clocks follow the wall clock of the operating system. */
  readonly caveat?: string | undefined;
}

const PROGRAM_NAMES = 'for pid; do cat "/proc/$pid/comm" 2>/dev/null; done; true';

/**
 * The runner does not change the VM's flags, because a time warp would break programs that are correct in the time warp
 * mode that they ship with.
 */
const ERLANG =
  'in Erlang, os:system_time follows the fault, but erlang:system_time follows it at once only with `+C multi_time_warp +c false`';

/**
 * Returns a caveat if the node's runtime is known to hide a change of the wall clock from its program, and undefined
 * otherwise.
 */
export async function runtimeCaveat(host: NodeHost): Promise<string | undefined> {
  const pids = (await host.pids()).map(String);
  const names = await runIn(host.machine, ['sh', '-c', PROGRAM_NAMES, 'sh', ...pids]);
  return /^beam(\.|$)/m.test(names) ? ERLANG : undefined;
}
