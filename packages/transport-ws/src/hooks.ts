import type { NodeId, PeerFacts } from '@seaworthy/core';

/** Why a node will not have another one as its peer. */
export interface PeerRejection {
  readonly code: 'wrong_cluster' | 'outdated';
  /** For people. About 120 bytes of it reach the other side. */
  readonly message: string;
}

/** What a program that runs the nodes adds to introductions and answers. */
export interface PeerHooks {
  /** Told in every introduction; asked anew each time. */
  readonly facts: () => PeerFacts;
  /**
   * Judges a node that has proven who it is by the facts it tells, on both sides of a connection, before anything else is
   * exchanged. Null admits it.
   */
  readonly judge: (peer: NodeId, facts: PeerFacts) => PeerRejection | null;
  /** The other side's judge refused this node, after both had proven who they are. */
  readonly onObjection: (peer: NodeId, objection: PeerRejection) => void;
  /**
   * Answers a question (JSON value) of any node that speaks for this cluster name and holds the secret, peer or not. A
   * rejection travels as its message.
   */
  readonly answer: (question: unknown, from: NodeId) => Promise<unknown>;
}
