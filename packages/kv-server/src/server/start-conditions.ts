import { diskOf, type Member, type OpenStorage } from '@seaworthy/replica/internal';

import { Conditions, type ConditionsOptions } from '../health/conditions.ts';
import type { CompleteOptions } from './server-options.ts';

/** Starts to check the conditions of a server whose storage has been opened. */
export function startConditions(
  { clock, onWarning, headroom, audit }: CompleteOptions,
  storage: OpenStorage,
  member: Pick<Member<unknown>, 'rival' | 'membership'>,
  parts: Pick<ConditionsOptions, 'stateMachine' | 'protection' | 'certificates' | 'digests' | 'smallMembers'>,
): Conditions {
  return new Conditions({
    ...parts,
    clock,
    headroom,
    disk: () => diskOf(storage),
    space: async () => (await storage.space?.()) ?? null,
    findMissing: async () => (await storage.findMissing?.()) ?? null,
    auditFailure: audit?.failure,
    rival: () => member.rival,
    conflicts: () => member.membership?.rollbackGuard.conflicts ?? new Map(),
    onWarning,
  });
}
