import type { Entry } from '../raft/types.ts';

/** The bytes of a state, either as one array or as a stream of chunks. */
export type SnapshotBytes = Uint8Array | AsyncIterable<Uint8Array>;

/**
 * The state that the log replicates. The same entries in the same order must give the same state and the same results
 * on every node. `Result` is the result of applying one command.
 */
export interface StateMachine<Result> {
  /**
   * Applies committed commands in order and returns one result for each. It must not throw, so express the refusal of a
   * command as a result. It must not return a promise either. An entry's `data` may be a view of a much larger buffer,
   * so copy any bytes that the state keeps, for example with `new Uint8Array(data)`.
   */
  apply(commands: readonly Entry[]): readonly Result[];
  /**
   * Captures the state as it is at this call. Its parts are read later, while commands continue to be applied. In an
   * `async *` method, only the code before the first `yield` or `await` sees that state. A method that returns the
   * generator of another method must copy the state itself, because that generator starts only later. If the call
   * fails, the log is kept, and another snapshot is tried later.
   */
  snapshot(): SnapshotBytes;
  /** Replaces the state with the snapshot in `chunks`. It must read all chunks before it resolves. */
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void>;
}
