/**
 * The kinds of operation in a load:
 * - `put` sets `key` to `value`;
 * - `append` appends `value` to the value of `key`;
 * - `cas` sets `key` to `value` if it already has that value, so that every `cas` is a successful write;
 * - `get` reads `key` linearizably;
 * - `get-serializable` reads `key` from one server's local state;
 * - `txn` sets `key` to `value` if it already has that value, reads it, and sets a second key;
 * - `range` reads a thousand keys, starting at `key`;
 * - `renew` renews a lease, of which each connection has one.
 */
export const OPERATION_KINDS = [
  'put',
  'append',
  'cas',
  'get',
  'get-serializable',
  'txn',
  'range',
  'renew',
] as const;

export type OperationKind = (typeof OPERATION_KINDS)[number];

/** One operation. It is valid only during the call that receives it, because the next operation may reuse its bytes. */
export interface Operation {
  readonly kind: OperationKind;
  readonly key: Uint8Array;
  /** Empty for reads. */
  readonly value: Uint8Array;
}

/**
 * Called once per operation, and never from within `start`: with null if it succeeded, else with
 * the error.
 */
export type Done = (error: unknown) => void;

/** One connection to a system under load. It accepts any number of concurrent operations. */
export interface LoadConnection {
  /**
   * Starts an operation. It takes a callback instead of returning a promise, to keep the load
   * generator cheap. Errors are counted by their `code`, if they have one. A refused `cas` and a
   * read that finds nothing are errors too; otherwise the results would measure a different
   * operation.
   */
  start(operation: Operation, done: Done): void;
  /** Called once all operations have ended or have been abandoned. */
  close(): Promise<void>;
}

/** A system that can be put under load: a cluster, or anything to compare it with. */
export interface LoadTarget {
  /**
   * Opens one more connection. Rejects if the system cannot be reached, and may reject once the signal is aborted.
   * Aborting the signal does not affect a connection that is already established.
   */
  open(signal?: AbortSignal): Promise<LoadConnection>;
}

/** The system answered, but not with the result that the load is meant to measure. */
export class LoadError extends Error {
  override readonly name = 'LoadError';
  readonly code: 'cas_refused' | 'no_such_key' | 'no_lease';

  constructor(code: LoadError['code'], message: string) {
    super(message);
    this.code = code;
  }
}
