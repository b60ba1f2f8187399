import { StorageError, type StorageErrorCode } from '@seaworthy/storage-fs';

import { CLUSTER_ID_PREFIX } from './settings.ts';

const REMEDIES: Partial<Record<StorageErrorCode, string>> = {
  wrong_cluster:
    `Only a name that begins with "${CLUSTER_ID_PREFIX}" is a replica's, and the rest of it is its \`clusterId\`; any other directory belongs ` +
    'to the key-value server or to a program that uses startNode, and cannot be used. Correct `clusterId`, or choose another `dataDirectory`',
  wrong_node: 'Correct `id`, or give each member a `dataDirectory` of its own',
  locked: 'Stop the other replica first, or give each member a `dataDirectory` of its own',
};

/**
 * Adds a remedy in terms of a replica's options if the storage refused the directory. Returns any other error
 * unchanged.
 */
export function withRemedy(cause: unknown): unknown {
  if (!(cause instanceof StorageError) || REMEDIES[cause.code] === undefined) return cause;
  return new StorageError(cause.code, `${cause.message}. ${REMEDIES[cause.code]}`, {
    path: cause.path,
    cause,
  });
}
