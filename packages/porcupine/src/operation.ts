/**
 * One operation of a client: its input, its output, and when it ran.
 *
 * `call` and `return` are points in time. Any unit works, because only their order matters. The interval is closed, so
 * an operation that begins at exactly the point where another ends overlaps it.
 */
export interface Operation<I, O> {
  /** Unique within a history. Histories read from a file use the index of the invocation. */
  readonly id: number;
  readonly process: number;
  readonly input: I;
  /** `undefined` when the answer is not known. */
  readonly output: O | undefined;
  readonly call: number;
  /**
   * `Infinity` when the operation never completed or its outcome is unknown. Such an operation is *optional*:
   * it may take effect at any point after its call, or never.
   */
  readonly return: number;
}

/** Whether the operation is optional, which means that it may never have taken effect. */
export function isOptional(operation: Operation<unknown, unknown>): boolean {
  return operation.return === Infinity;
}
