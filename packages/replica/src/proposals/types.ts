import type { RaftNode } from '@seaworthy/core';

import type { ProposalId } from '../errors.ts';
import type { Outcome } from '../machine/replicated-machine.ts';

/** Bounds the wait of a call. */
export interface CallOptions {
  /** Default 10,000. `Infinity` waits until the replica stops. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

/**
 * Without `session` and `sequence`, the replica gives the proposal an id itself. An `outcome_unknown` error has that id
 * as `retry`.
 */
export interface ProposeOptions extends CallOptions, Partial<ProposalId> {
  /** With `session`: the client has the answers up to this sequence number, so the cluster may forget them. Default 0. */
  readonly acknowledged?: number;
  /** The level that the command needs. It is refused until the cluster has reached it. Default 1. */
  readonly level?: number;
}

/** The options of `propose`, checked. */
export interface Proposed {
  /** Null if the replica should choose the id. */
  readonly id: ProposalId | null;
  readonly acknowledged: number;
  readonly level: number;
}

/** What the calls need of the node, which must forward proposals. */
export type CallNode = Pick<RaftNode<Outcome>, 'propose' | 'read' | 'status' | 'subscribe'>;

/** Delay before the node is asked again after it has refused. */
export const RETRY_MS = 25;
/** The longest delay before proposing an entry again for which the sessions had no room. */
export const MAX_BACKOFF_MS = 400;
