import { join } from 'node:path';

import { Journal } from './disk.ts';
import { fail, LEASE_MS, ok } from './types.ts';
import type { Methods, Operation, Outcome, Settings } from './types.ts';

/** The owner is `null` after a release. */
type Change = { key: string; owner: unknown; deadline?: number };

/** A lock server on one node. A lock is free once it is released or its lease has ended. */
export function lease({ dataDir, bug }: Settings): Methods {
  const now = (): number => (bug === 'lease-on-wall-clock' ? Date.now() : performance.now());
  const file = new Journal<Change>(join(dataDir, 'locks'));
  const locks = new Map<string, { owner: unknown; endsAt: number }>();

  function apply({ key, owner, deadline }: Change): void {
    if (owner === null) locks.delete(key);
    else
      locks.set(key, { owner, endsAt: now() + (deadline === undefined ? LEASE_MS : deadline - Date.now()) });
  }

  function record(change: Change): void {
    file.append([
      bug === 'lease-not-refreshed-at-recovery' ? { ...change, deadline: Date.now() + LEASE_MS } : change,
    ]);
    apply(change);
  }

  function invoke({ f, key, value: owner }: Operation): Outcome {
    const held = locks.get(key);
    if (f === 'acquire') {
      if (held && held.owner !== owner && now() < held.endsAt) return ok(false);
      record({ key, owner });
      return ok(true);
    }
    if (!held || (held.owner !== owner && bug !== 'release-by-anyone')) return fail('not the holder');
    record({ key, owner: null });
    return ok();
  }

  // The server cannot know how long it was down, so each recovered lock gets a full lease.
  file.recover().forEach(apply);
  return { invoke };
}
