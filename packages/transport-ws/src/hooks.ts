import type { NodeId, PeerFacts } from '@seaworthy/core';

/** Why a node refuses another node as its peer. */
export interface PeerRejection {
  readonly code: 'wrong_cluster' | 'outdated';
  /** A message for the operator. About 120 bytes of it reach the other side. */
  readonly message: string;
}

/** What a program adds to the handshake, and how it answers questions. */
export interface PeerHooks {
  /** Returns the facts to send. It is called for every handshake. */
  readonly facts: () => PeerFacts;
  /**
   * Judges an authenticated node by the facts that it sent. It is called on both sides of a connection, before anything
   * else is exchanged. Return null to admit the node. If it throws, the node is not admitted.
   */
  readonly judge: (peer: NodeId, facts: PeerFacts) => PeerRejection | null;
  /**
   * Called when the other side's judge has refused this node, after both sides were authenticated. It is not called if
   * both sides refuse with the same code and message, because each takes the other's close frame for an echo.
   */
  readonly onObjection: (peer: NodeId, objection: PeerRejection) => void;
  /**
   * Answers a question, a JSON value, from any node that has this cluster's name and secret, whether it is a peer or
   * not. If the promise rejects, the asker gets the error's message.
   */
  readonly answer: (question: unknown, from: NodeId) => Promise<unknown>;
}
