import type { RaftNode } from '@seaworthy/core';

import type { ProposalId } from '../errors.ts';
import type { Outcome } from '../machine/replicated-machine.ts';

/** Options that limit how long a call waits. */
export interface CallOptions {
  /** Default 10,000. `Infinity` waits until the replica stops. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/**
 * Without `session` and `sequence`, the replica assigns an id to the proposal itself. An `outcome_unknown` error
 * carries that id in its `retry` field.
 */
export interface ProposeOptions extends CallOptions, Partial<ProposalId> {
  /**
   * Used with `session`. The client has received the answers up to this sequence number, so the cluster may forget
   * them. Default 0.
   */
  readonly acknowledged?: number;
  /** The level that the command needs. The command is refused until the cluster has reached this level. Default 1. */
  readonly level?: number;
}

/** The validated options of `propose`. */
export interface Proposed {
  /** Null if the replica should choose the id. */
  readonly id: ProposalId | null;
  readonly acknowledged: number;
  readonly level: number;
}

/** The methods of the node that the calls use. The node must be configured to forward proposals. */
export type CallNode = Pick<RaftNode<Outcome>, 'propose' | 'read' | 'status' | 'subscribe'>;

/** Delay before the node is asked again after it has refused. */
export const RETRY_MS = 25;
/**
 * The maximum delay before an entry is proposed again after it was refused because the sessions were at their limits.
 */
export const MAX_BACKOFF_MS = 400;
