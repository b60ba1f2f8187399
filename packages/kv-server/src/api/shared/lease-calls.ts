import { HttpError } from '../http/http-error.ts';
import { keysMembers, type Form, type Members } from './outcome-text.ts';
import { firstOf, only, query, transact, type Ask } from './store-calls.ts';

/** Begins a lease; the store chooses its number where `lease` is 0. */
export async function grantLease(ask: Ask, ttlMs: number, lease: number): Promise<Members> {
  const done = await transact(ask, only({ do: 'grant', lease, ttlMs }));
  return { ...timesOf(firstOf(done, 'lease')), revision: done.revision };
}

export async function renewLease(ask: Ask, lease: number): Promise<Members> {
  const done = await transact(ask, only({ do: 'renew', lease }));
  return { ...timesOf(firstOf(done, 'lease')), revision: done.revision };
}

/** Ends a lease, and with it its keys. */
export async function revokeLease(ask: Ask, lease: number): Promise<Members> {
  const done = await transact(ask, only({ do: 'revoke', lease }));
  return { succeeded: true, revision: done.revision, deleted: firstOf(done, 'lease').keys.length };
}

export async function showLease(ask: Ask, lease: number, keys: boolean, form: Form): Promise<Members> {
  const done = await query(ask, only({ do: 'lease', lease, keys }));
  const outcome = firstOf(done, 'lease');
  return {
    ...timesOf(outcome),
    revision: done.revision,
    ...(keys ? keysMembers(outcome.keys, form) : {}),
  };
}

export async function listLeases(ask: Ask): Promise<Members> {
  const done = await query(ask, only({ do: 'leases' }));
  return { leases: firstOf(done, 'leases').leases, revision: done.revision };
}

interface Times {
  readonly lease: number;
  readonly ttlMs: number;
  readonly leftMs: number;
}

function timesOf({ lease, ttlMs, leftMs }: Times): Times {
  if (ttlMs > 0) return { lease, ttlMs, leftMs };
  throw new HttpError('lease_not_found', `lease ${lease} does not exist, or has ended`);
}
