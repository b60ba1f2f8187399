import type { SnapshotMeta } from '../raft/types.ts';

/** A node's durable snapshots. */
export interface SnapshotStore {
  /**
   * The newest complete snapshot, or null. A snapshot that fails its checksum causes an error, and is never silently
   * skipped.
   */
  latest(): Promise<SnapshotMeta | null>;
  /**
   * Stores a snapshot that this node has taken. Once the promise resolves, the snapshot survives a crash. If `chunks`
   * fails, nothing of it remains. An error whose `retryable` is true, such as for lack of space, means that a later
   * attempt may succeed. Any other error is final, and the node stops.
   */
  write(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /**
   * How many bytes of this exact snapshot (see {@link SnapshotMeta.id}) an interrupted {@link SnapshotStore.receive}
   * has stored, or 0. The transfer can resume from there.
   */
  received(meta: SnapshotMeta): Promise<number>;
  /**
   * Stores the bytes of a snapshot that a peer sends, from `offset` on, which is 0 or the result of
   * {@link SnapshotStore.received}. Once the promise resolves, the whole snapshot survives a crash. If `chunks` fails,
   * the received bytes are kept so that the transfer can resume. Receiving another snapshot discards them.
   */
  receive(meta: SnapshotMeta, offset: number, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** The bytes of a stored snapshot from `offset` on, verified as they are read. Fails if it is not stored or does not verify. */
  read(meta: SnapshotMeta, offset?: number): AsyncIterable<Uint8Array>;
  /** Removes all but the newest `keep` complete snapshots. */
  prune(keep: number): Promise<void>;
}
