import type { AnyStateMachine } from '../machine/types.ts';
import { checkOptions } from './check-options.ts';
import { openReplica } from './local-replica.ts';
import { withRemedy } from './storage-remedies.ts';
import type { Replica, ReplicaOptions } from './types.ts';

/**
 * Starts one member of a replicated state machine. The same call serves the first start, a restart, joining a running
 * cluster, and the return after a lost disk.
 *
 * Resolves once the directory is open and the member listens; the others may start later. Rejects with a `ReplicaError`,
 * `StorageError`, `TransportError` or `MembershipError`, and nothing stays open then.
 */
export async function startReplica<Machine extends AnyStateMachine>(
  options: ReplicaOptions<Machine>,
): Promise<Replica<Machine>> {
  try {
    return await openReplica(checkOptions(options));
  } catch (cause) {
    throw withRemedy(cause);
  }
}
