export type MaybePromise<Value> = Value | Promise<Value>;

/**
 * Calls `next` synchronously unless `value` is a promise. A synchronous schema thus sees a value before the caller can
 * change it, and `put` in a transaction can throw synchronously.
 */
export function andThen<Value, Result>(
  value: MaybePromise<Value>,
  next: (value: Value) => MaybePromise<Result>,
): MaybePromise<Result> {
  return value instanceof Promise ? value.then(next) : next(value);
}
