import type { Environment, FaultClass } from '../environment/environment.ts';

/** Why the environment lacks one of these capabilities; undefined if it has all. */
export function lacking(environment: Environment, ...needs: readonly FaultClass[]): string | undefined {
  for (const needed of needs) {
    const capability = environment.capability(needed);
    if (!capability.available) return capability.reason;
  }
  return undefined;
}
