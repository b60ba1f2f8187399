import { ApiError } from './api-error.ts';
import { keysMembers, type Form, type Members } from './outcome-text.ts';
import { firstOf, only, query, transact, type Execute } from './store-calls.ts';

/** Grants a lease. If `lease` is 0, the store chooses the id. */
export async function grantLease(execute: Execute, ttlMs: number, lease: number): Promise<Members> {
  const done = await transact(execute, only({ do: 'grant', lease, ttlMs }));
  return { ...timesOf(firstOf(done, 'lease')), revision: done.revision };
}

export async function renewLease(execute: Execute, lease: number): Promise<Members> {
  const done = await transact(execute, only({ do: 'renew', lease }));
  return { ...timesOf(firstOf(done, 'lease')), revision: done.revision };
}

/** Revokes a lease, which deletes its keys. */
export async function revokeLease(execute: Execute, lease: number): Promise<Members> {
  const done = await transact(execute, only({ do: 'revoke', lease }));
  return { succeeded: true, revision: done.revision, deleted: firstOf(done, 'lease').keys.length };
}

export async function showLease(
  execute: Execute,
  lease: number,
  keys: boolean,
  form: Form,
): Promise<Members> {
  const done = await query(execute, only({ do: 'lease', lease, keys }));
  const outcome = firstOf(done, 'lease');
  return {
    ...timesOf(outcome),
    revision: done.revision,
    ...(keys ? keysMembers(outcome.keys, form) : {}),
  };
}

export async function listLeases(execute: Execute): Promise<Members> {
  const done = await query(execute, only({ do: 'leases' }));
  return { leases: firstOf(done, 'leases').leases, revision: done.revision };
}

interface Times {
  readonly lease: number;
  readonly ttlMs: number;
  readonly leftMs: number;
}

function timesOf({ lease, ttlMs, leftMs }: Times): Times {
  if (ttlMs > 0) return { lease, ttlMs, leftMs };
  throw new ApiError('lease_not_found', `lease ${lease} does not exist, or has ended`);
}
