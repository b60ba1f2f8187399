import type { NodeOptions } from '@seaworthy/core';
import { given, RAFT_OPTIONS } from '@seaworthy/replica/internal';

import type { CompleteOptions } from './server-options.ts';

/** The longest request, and the short ones that may share its entry. Peers take frames of 16 MiB. */
const MAX_ENTRY_BYTES = 12 * 1_048_576;

type RaftOptions = Pick<
  NodeOptions<unknown>,
  (typeof RAFT_OPTIONS)[number] | 'maxCommandBytes' | 'forwardProposals' | 'clock' | 'random'
>;

/** The options of the Raft node that follow from the server's. */
export function raftOptionsOf(options: CompleteOptions): RaftOptions {
  return {
    ...given(options, RAFT_OPTIONS),
    maxCommandBytes: MAX_ENTRY_BYTES,
    // The service decides for each write whether to forward it.
    forwardProposals: true,
    clock: options.clock,
    random: options.random,
  };
}
