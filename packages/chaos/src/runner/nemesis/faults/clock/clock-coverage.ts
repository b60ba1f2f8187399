// What a clock fault leaves untested. The clocks of some nodes may be out of the runner's reach. And without
// libfaketime, a fault moves only the clocks that JavaScript reads. It can then still expose a bug, but if it finds
// none, that proves nothing: the program may read its time from SQLite, from an addon or from a file's time stamp.
import { ChaosError } from '../../../../errors.ts';
import type { Environment } from '../../../environment/environment.ts';
import type { FaultFindings, FaultRecord } from '../../../history/event.ts';
import type { FaultContext, Target } from '../../interface/fault.ts';
import { targetsOf } from '../../interface/nodes.ts';

export const ONLY_JAVASCRIPT =
  'without libfaketime only the clocks of JavaScript were moved, and not those of native code such as SQLite';

/** Why the wall clock of this node cannot be set; undefined if it can. */
export function whyClockIsFixed(environment: Environment, node: string): string | undefined {
  const capability = environment.capability('clock-wall', node);
  return capability.available ? undefined : capability.reason;
}

/** The nodes that faults may hit, and whose wall clock can be set. */
export function clockTargetsOf(environment: Environment): string[] {
  return targetsOf(environment).filter((node) => whyClockIsFixed(environment, node) === undefined);
}

/** Like `context.choose`, but turns to another node if the clock of the chosen one cannot be set. */
export async function chooseClock(target: Target, context: FaultContext): ReturnType<FaultContext['choose']> {
  const { environment } = context;
  const first = await context.choose(target);
  const reason = whyClockIsFixed(environment, first.node);
  if (reason === undefined) return first;
  const others = clockTargetsOf(environment);
  const node = others[Math.floor(target.draw * others.length)];
  const second = await context.choose({ prefer: 'anybody', draw: target.draw, node });
  if (second.node === node) return second;
  throw new ChaosError('fault_refused', reason);
}

/** What the history records with each fault that has set wall clocks. */
export function clockFindings(environment: Environment): FaultFindings {
  const { partialClocks } = environment;
  const fixed = targetsOf(environment).flatMap((node) => whyClockIsFixed(environment, node) ?? []);
  return {
    ...(partialClocks !== undefined && { partialClocks }),
    ...(fixed.length > 0 && { fixedClocks: fixed.join('; ') }),
  };
}

/** The lines of `Untested` that concern clocks. */
export function describeUntestedClocks(installed: readonly FaultRecord[]): string[] {
  const lines = installed.flatMap(({ findings: { partialClocks, fixedClocks } = {} }) => [
    ...(partialClocks === undefined ? [] : [`clock faults, because ${ONLY_JAVASCRIPT}`, partialClocks]),
    ...(fixedClocks === undefined ? [] : [fixedClocks]),
  ]);
  return [...new Set(lines)];
}
