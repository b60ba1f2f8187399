import type { Message } from '../raft/message.ts';
import type { NodeId, SnapshotMeta, Term } from '../raft/types.ts';

/**
 * A snapshot that a leader of `term` sends to a follower, because the leader no longer has the next entry that the
 * follower needs (Raft figure 13).
 */
export interface SnapshotOffer {
  readonly term: Term;
  readonly meta: SnapshotMeta;
}

/** Short facts that a node tells its peers when it connects, such as the address its clients use. */
export type PeerFacts = Readonly<Record<string, string>>;

/** Reads the bytes of a snapshot from `offset` on. It may be called again after a connection has broken. */
export type ReadSnapshot = (offset: number) => AsyncIterable<Uint8Array>;

/** The callbacks through which a transport delivers what it receives. */
export interface TransportHandler {
  onMessage(from: NodeId, message: Message): void;
  /**
   * Resolves with the number of bytes of the offered snapshot that this node already has. Rejects if the offer is
   * refused.
   */
  onSnapshotOffer(from: NodeId, offer: SnapshotOffer): Promise<number>;
  /**
   * Receives the bytes of a snapshot whose offer was just accepted, starting at the `offset` that the offer returned.
   * Resolves when the snapshot is stored and need not be sent again.
   */
  onSnapshot(
    from: NodeId,
    offer: SnapshotOffer,
    offset: number,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void>;
  /** Messages to this peer were, or probably were, lost. */
  onUnreachable(peer: NodeId): void;
}

/**
 * The connection to the other nodes. Messages may be lost, duplicated, delayed and reordered. They must never be
 * altered or attributed to another sender.
 */
export interface Transport {
  start(handler: TransportHandler): Promise<void>;
  /** Sends the message if it can, at once and in bounded memory. Otherwise the message is dropped. */
  send(to: NodeId, message: Message): void;
  /**
   * Whether both this transport and the release that `to` was last seen to run know messages of this type. A node asks
   * before it uses `early-commit` or `commit-request`, which only make it faster. Without this method it uses neither.
   */
  canSend?(to: NodeId, type: Message['type']): boolean;
  /**
   * Offers a snapshot, and sends the part that the receiver lacks, separately from messages. Resolves if the receiver's
   * {@link TransportHandler.onSnapshot} resolved, and rejects otherwise.
   */
  sendSnapshot(to: NodeId, offer: SnapshotOffer, read: ReadSnapshot): Promise<void>;
  /**
   * Called when the members have changed, with the other members and their addresses, if the configuration has them.
   * Links to nodes that are no longer named are closed once their queued messages are sent.
   */
  setPeers(peers: ReadonlyMap<NodeId, string | null>): void;
  /** What `peer` last said about itself, or undefined before its first connection. */
  peerFacts(peer: NodeId): PeerFacts | undefined;
  /** Ends all connections. Safe to call twice. */
  close(): Promise<void>;
}
