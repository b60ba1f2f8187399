import type { RaftNode } from '@seaworthy/core';

import { ReplicaError } from '../errors.ts';

/**
 * Takes a snapshot. If the node cannot, it reports the reason in an event, and this function throws that reason as an
 * error.
 */
export async function takeSnapshot(
  node: Pick<RaftNode<unknown>, 'takeSnapshot' | 'subscribe'>,
  isStopped: () => boolean,
): Promise<void> {
  const seen: { cause?: Error } = {};
  const unsubscribe = node.subscribe((event) => {
    if (event.type === 'snapshot-postponed') seen.cause = event.error;
  });
  const isTaken = await node.takeSnapshot().finally(unsubscribe);
  if (isStopped()) throw new ReplicaError('stopped', 'this replica has stopped');
  if (isTaken) return;
  const why =
    seen.cause?.message ??
    'the member is installing a snapshot from the leader, or cannot read its own snapshot';
  throw new ReplicaError('snapshot_failed', `no snapshot was taken, and the log is kept: ${why}`, seen);
}
