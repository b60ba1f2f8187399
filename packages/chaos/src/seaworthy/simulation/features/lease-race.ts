import { isSeaworthyError, type Client } from '@seaworthy/client';

import { attempt } from './host.ts';
import type { RunContext } from './run-context.ts';

const ROUNDS = 3;
const LEASE_MS = 2_000;
/** A key that only root may write. */
const KEY = 'private/leased';

/**
 * Root attaches a key to a lease while a guest revokes the same lease. The guest has no permission to write any key.
 * Whichever request comes second in the log must be refused. A server that authorized the guest only when the request
 * arrived would still see a lease without keys, and would wrongly allow the revocation.
 */
export async function raceForLease(run: RunContext, root: Client, guest: Client): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    const granted = await attempt(root.transaction({ then: [{ grant: LEASE_MS }] }));
    if (isSeaworthyError(granted)) return;
    const [result] = granted.results;
    if (result === undefined || !('lease' in result))
      throw new TypeError('a grant was answered without a lease');
    const { lease } = result;
    const outcomes = await Promise.all([
      attempt(root.put(KEY, 'secret', { lease })),
      attempt(guest.transaction({ then: [{ revoke: lease }] })),
    ]);
    if (!outcomes.some(isSeaworthyError))
      run.violate('lease-rights', `a guest has revoked lease ${lease}, and with it deleted ${KEY}`);
  }
}
