// A state machine that was written for release 0.2.0 may start asynchronous work that uses a variable which the program
// initializes only after `startReplica`. If the log is replayed before that point, the resulting error would end the
// process.
import { types } from 'node:util';

const UNINITIALIZED = /^ReferenceError: (Cannot access '.+' before initialization)/m;
const UNCAUGHT = new Set<unknown>(['uncaughtException', 'uncaughtExceptionMonitor', 'unhandledRejection']);

const interceptors = new Set<(message: string) => void>();
let restoreEmit: () => void = () => undefined;

/**
 * Intercepts uncaught errors from the use of an uninitialized variable, until the returned function is called. An
 * `uncaughtException` listener would not work. It would keep all other errors from ending the process, and the
 * program's own listeners, which often exit, would run too.
 */
export function interceptUncaught(interceptor: (message: string) => void): () => void {
  if (interceptors.size === 0) restoreEmit = wrapEmit();
  interceptors.add(interceptor);
  return () => {
    if (interceptors.delete(interceptor) && interceptors.size === 0) restoreEmit();
  };
}

function wrapEmit(): () => void {
  const target = process as { emit: (...event: unknown[]) => boolean };
  const { emit } = target;
  const isOwn = Object.hasOwn(process, 'emit');
  function wrapper(this: unknown, ...event: unknown[]): boolean {
    const [name, error] = event;
    const isCandidate = interceptors.size > 0 && UNCAUGHT.has(name) && types.isNativeError(error);
    const message = isCandidate ? UNINITIALIZED.exec(`${error.name}: ${error.message}`)?.[1] : undefined;
    if (message === undefined) return emit.apply(this, event);
    // The error does not show whose state machine caused it, so every replay in progress is repeated.
    for (const interceptor of interceptors) interceptor(message);
    return true;
  }
  target.emit = wrapper;
  return () => {
    // Another library may have wrapped `emit` in the meantime. In that case, the wrapper is left in place.
    if (target.emit !== wrapper) return;
    if (isOwn) target.emit = emit;
    else Reflect.deleteProperty(target, 'emit');
  };
}
