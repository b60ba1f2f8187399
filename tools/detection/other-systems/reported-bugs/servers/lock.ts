import { setTimeout as sleep } from 'node:timers/promises';

import { Journal } from './journal.ts';
import { LEASE_MS, ok, type Answer, type Config, type Handlers, type Operation } from './protocol.ts';

/** Allows for a clock that runs faster than the client's. */
const EXPIRY_MS = LEASE_MS * 2;
const TICK_MS = 100;
const WRITE_QUEUE_MS = 2;

/** Locks with leases, on one node. */
export function startLock({ dataDir, bug }: Config): Handlers {
  const journal = new Journal<Operation<string>>(dataDir, 'locks', {
    keepTornRecord: bug === 'append-after-torn-record',
  });
  const locks = new Map<string, { owner: string; expiresAt: number }>();
  // Counted in ticks, so that no jump of any clock shortens a lease.
  let elapsedMs = 0;
  setInterval(() => (elapsedMs += TICK_MS), TICK_MS);
  const now = (): number => (bug === 'expiry-on-wall-clock' ? Date.now() : elapsedMs);

  function apply({ f, key, value }: Operation<string>): void {
    if (f === 'acquire' && bug === 'expiry-stored-separately')
      locks.set(key, { owner: value, expiresAt: Infinity });
    else if (f === 'acquire' || f === 'set-expiry')
      locks.set(key, { owner: value, expiresAt: now() + EXPIRY_MS });
    else locks.delete(key);
  }

  function store(operation: Operation<string>): void {
    journal.append([operation]);
    apply(operation);
  }

  function grant(operation: Operation<string>): void {
    store(operation);
    if (bug === 'expiry-stored-separately') store({ ...operation, f: 'set-expiry' });
    if (bug === 'expiry-timer-not-cancelled') setTimeout(store, EXPIRY_MS, { ...operation, f: 'release' });
  }

  async function grantLater(operation: Operation<string>): Promise<Answer> {
    await sleep(WRITE_QUEUE_MS);
    store(operation);
    return ok(true);
  }

  function revokeExpired(): void {
    for (const [key, { owner, expiresAt }] of locks)
      if (expiresAt < now()) setTimeout(store, TICK_MS, { f: 'release', key, value: owner });
  }

  // No clock tells reliably how long the node was down, so each lease starts again.
  if (bug !== 'log-not-replayed') journal.recovered.forEach(apply);
  if (bug === 'revocation-not-rechecked') setInterval(revokeExpired, TICK_MS);

  return {
    invoke(operation: Operation<string>): Answer | Promise<Answer> {
      const lock = locks.get(operation.key);
      const acquires = operation.f === 'acquire';
      const isAllowed = acquires
        ? lock === undefined || (lock.expiresAt < now() && bug !== 'expired-lease-kept')
        : lock?.owner === operation.value || bug === 'release-ignores-owner';
      if (isAllowed && acquires && bug === 'acquire-not-atomic') return grantLater(operation);
      if (isAllowed && acquires) grant(operation);
      else if (isAllowed) store(operation);
      return acquires ? ok(isAllowed) : ok();
    },
  };
}
