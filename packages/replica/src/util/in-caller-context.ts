import { AsyncResource } from 'node:async_hooks';

/**
 * Binds `callback` to the current `AsyncLocalStorage` context. The node serves many callers in one step, which runs in
 * the context of any one of them.
 */
export function inCallerContext<Argument, Result>(
  callback: (argument: Argument) => Result,
): (argument: Argument) => Result {
  const resource = new AsyncResource('seaworthy.replica');
  return (argument) => resource.runInAsyncScope(callback, undefined, argument);
}
