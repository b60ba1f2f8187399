import { StorageError, type StorageErrorCode } from '@seaworthy/storage-fs';

import type { AnyStateMachine } from '../machine/types.ts';
import { checkOptions } from './check-options.ts';
import { openReplica } from './local-replica.ts';
import { CLUSTER_ID_PREFIX } from './settings.ts';
import type { Replica, ReplicaOptions } from './types.ts';

const REMEDIES: Partial<Record<StorageErrorCode, string>> = {
  wrong_cluster:
    `Only a name that begins with "${CLUSTER_ID_PREFIX}" is a replica's, and the rest of it is its \`clusterId\`; any other directory is ` +
    'of the key-value server or of a program on startNode, and cannot be used. Correct `clusterId`, or choose another `dataDirectory`',
  wrong_node: 'Correct `id`, or give each member a `dataDirectory` of its own',
  locked: 'Stop the other replica first, or give each member a `dataDirectory` of its own',
};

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
    if (!(cause instanceof StorageError) || REMEDIES[cause.code] === undefined) throw cause;
    throw new StorageError(cause.code, `${cause.message}. ${REMEDIES[cause.code]}`, {
      path: cause.path,
      cause,
    });
  }
}
