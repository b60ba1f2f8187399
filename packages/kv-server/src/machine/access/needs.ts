import type { CommandReader, KeyRange } from '@seaworthy/client/wire';

import type { Leases } from '../leases/leases.ts';
import { partsOf, type CommandPart } from './command-parts.ts';
import type { Rights } from './rights.ts';
import type { Right } from './role.ts';

/** A right that an operation needs on all keys of a range, of a lease or of all leases; or the role root. */
export type Need = { readonly right: Right; readonly range: KeyRange } | LeaseNeed | 'root';

interface LeaseNeed {
  readonly right: Right;
  readonly lease: number | 'all';
}

/** The first right that the user lacks for a command, or null if the command is allowed. */
export function missingFor(
  rights: Rights,
  command: CommandReader,
  leases: Leases,
  isStrict: boolean,
): Need | null {
  if (rights.isRoot) return null;
  // A fast path for the most frequent command, which avoids describing it.
  if (command.op === 'put' && rights.hasKey('write', command.key)) return null;
  // A lease's keys are checked once, however often a transaction names the lease.
  const seen = new Set<string>();
  for (const part of partsOf(command)) {
    const { range } = part;
    if (range !== undefined)
      for (const right of part.rights) if (!rights.has(right, range)) return { right, range };
    if (isStrict && part.name === 'compact') return 'root';
    const need = leaseNeedOf(part, isStrict);
    if (need === null || seen.has(`${need.right} ${need.lease}`)) continue;
    seen.add(`${need.right} ${need.lease}`);
    for (const lease of need.lease === 'all' ? leases.all() : [leases.get(need.lease)])
      for (const key of lease?.keys ?? []) if (!rights.hasKey(need.right, key)) return need;
  }
  return null;
}

function leaseNeedOf({ name, lease = 0, onLeasedKeys }: CommandPart, isStrict: boolean): LeaseNeed | null {
  if (onLeasedKeys !== undefined) return { right: onLeasedKeys === 'get' ? 'read' : 'write', lease };
  if (isStrict && name === 'renew') return { right: 'write', lease };
  return isStrict && name === 'leases' ? { right: 'read', lease: 'all' } : null;
}
