import { AsyncResource } from 'node:async_hooks';

/**
 * Binds `callback` to the current `AsyncLocalStorage` context. The node serves many callers in one step, so an unbound
 * callback could run in the context of a different caller.
 */
export function inCallerContext<Argument, Result>(
  callback: (argument: Argument) => Result,
): (argument: Argument) => Result {
  const resource = new AsyncResource('seaworthy.replica');
  return (argument) => resource.runInAsyncScope(callback, undefined, argument);
}
