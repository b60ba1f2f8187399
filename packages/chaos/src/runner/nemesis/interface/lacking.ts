import type { Environment, FaultClass } from '../../environment/environment.ts';
import type { Fault } from './fault.ts';

/** Why the environment lacks one of these capabilities; undefined if it has all. */
export function lacking(environment: Environment, ...needs: readonly FaultClass[]): string | undefined {
  for (const needed of needs) {
    const capability = environment.capability(needed);
    if (!capability.available) return capability.reason;
  }
  return undefined;
}

/** Whether the fault cannot apply to a system of this shape. If so, its absence is not reported as untested. */
export function neverApplies(
  { minNodes = 1, effects = [], reach }: Fault,
  { nodes, system }: Environment,
): boolean {
  return (
    nodes.length < minNodes ||
    (effects.includes('changes-members') && system.members === undefined) ||
    (reach === 'leader' && system.leadership === 'none')
  );
}
