import type { ProposalOutcome, RaftNode, ReadOutcome } from '@seaworthy/core';

import type { Replies } from '../machine/kv-state-machine.ts';

/** The part of a Raft node that the key-value service uses. */
export interface KvNode extends Pick<
  RaftNode<Replies>,
  'id' | 'status' | 'subscribe' | 'transferLeadership' | 'stop'
> {
  propose(
    command: Uint8Array,
    settle: (outcome: ProposalOutcome<Replies>) => void,
    finish?: () => void,
  ): void;
  read(settle: (outcome: ReadOutcome) => void): void;
  /** @internal */
  readonly mayBeOvertaken?: RaftNode<Replies>['mayBeOvertaken'];
  /** @internal */
  awaitsCommits?: RaftNode<Replies>['awaitsCommits'];
}
