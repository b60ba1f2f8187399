import { checkOptions } from './check-options.ts';
import { RaftNode } from './raft-node.ts';
import { recover } from './recovery.ts';
import { checkMembership, raftConfigOf } from './settings.ts';
import type { NodeOptions } from './types.ts';

/**
 * Opens the stores, recovers, and joins the cluster. Fails with `invalid_argument`, or with `corrupt_state` when the
 * stores contradict each other.
 */
export async function startNode<Result>(options: NodeOptions<Result>): Promise<RaftNode<Result>> {
  // Check the options before anything is opened.
  const warnings = checkOptions(options);
  raftConfigOf(options);
  const restored = await recover(options, (warning) => warnings.push(warning));
  checkMembership(options, restored);
  const node = new RaftNode(options, { ...restored, committed: options.committed });
  await node.run(warnings);
  return node;
}
