import type { Debugger, Session } from 'node:inspector';
import { types } from 'node:util';

import { systemClock, type Entry, type StateMachine } from '@seaworthy/core';

import { ReplicaError } from '../errors.ts';

const UNINITIALIZED = /^ReferenceError: (Cannot access '.+' before initialization)/m;
const UNCAUGHT = new Set<unknown>(['uncaughtException', 'uncaughtExceptionMonitor', 'unhandledRejection']);
/**
 * The inspector takes as long for an exception as a hundred commands take. So of a machine that throws and catches many,
 * it sees the first ones, and then one per `ENTRIES_PER_EXCEPTION` entries.
 */
const FIRST_EXCEPTIONS = 100;
const ENTRIES_PER_EXCEPTION = 2_000;

/**
 * Notices that a state machine uses a variable which its program initializes only after `startReplica`, where `apply` does
 * not throw: because it catches the error, or because the error occurs in a promise or a callback.
 */
export class ReplayMonitor {
  #failure: ReplicaError | null = null;
  #stopIntercepting: (() => void) | null = null;
  #session: Session | null = null;
  #isPausing = false;
  #isApplying = false;
  #exceptionsLeft = FIRST_EXCEPTIONS;

  /** The first such use. */
  get failure(): ReplicaError | null {
    return this.#failure;
  }

  /** Throws {@link failure} in place of the results, so that the node never uses that state. */
  apply<Result>(machine: StateMachine<Result>, entries: readonly Entry[]): readonly Result[] {
    this.#throwIfFailed();
    if (this.#stopIntercepting === null) {
      this.#stopIntercepting = interceptUncaught((message) => this.#fail(message));
      this.#session = connect((exception) => this.#onException(exception));
    }
    this.#exceptionsLeft += entries.length / ENTRIES_PER_EXCEPTION;
    this.#pauseOnExceptions(this.#exceptionsLeft >= 1);
    this.#isApplying = true;
    try {
      const results = machine.apply(entries);
      this.#throwIfFailed();
      return results;
    } finally {
      this.#isApplying = false;
    }
  }

  /** Resolves once the process has reported the promises that are rejected so far. */
  settled(): Promise<void> {
    return new Promise((resolve) => systemClock.defer(resolve));
  }

  /** Leaves the process as it was. */
  stop(): void {
    this.#stopIntercepting?.();
    this.#pauseOnExceptions(false);
    this.#session?.disconnect();
    this.#session = null;
  }

  #onException(description: string): void {
    if (!this.#isApplying) return;
    this.#exceptionsLeft--;
    const message = UNINITIALIZED.exec(description)?.[1];
    if (message !== undefined) this.#fail(message);
  }

  #pauseOnExceptions(isPausing: boolean): void {
    if (this.#session === null || isPausing === this.#isPausing) return;
    this.#isPausing = isPausing;
    this.#session.post('Debugger.setPauseOnExceptions', { state: isPausing ? 'all' : 'none' });
    // The rest of the program runs between the node's turns, and its exceptions must stay fast.
    if (isPausing) void Promise.resolve().then(() => this.#pauseOnExceptions(false));
  }

  #fail(message: string): void {
    this.#failure ??= new ReplicaError('apply_failed', message);
  }

  #throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure;
  }
}

/** Null where the inspector is missing or denied, and where a debugger may be attached, which would stop at each exception. */
function connect(onException: (description: string) => void): Session | null {
  if ('bun' in process.versions || 'deno' in process.versions) return null;
  try {
    // An import would fail in a build of Node.js without the inspector.
    const inspector = process.getBuiltinModule('node:inspector');
    if (inspector.url() !== undefined) return null;
    const session = new inspector.Session();
    session.connect();
    session.on('Debugger.paused', ({ params }: { params: Debugger.PausedEventDataType }) => {
      onException((params.data as { description?: string } | undefined)?.description ?? '');
      session.post('Debugger.resume');
    });
    session.post('Debugger.enable');
    // This is for `debugger` statements.
    session.post('Debugger.setBreakpointsActive', { active: false });
    return session;
  } catch {
    return null;
  }
}

const interceptors = new Set<(message: string) => void>();
let restoreEmit: () => void = () => undefined;

/**
 * Takes uncaught uses of an uninitialized variable away from the process, until the returned function is called. A listener
 * would not do: it keeps all other errors from ending the process, and the program's own listeners, which often exit, run too.
 */
function interceptUncaught(interceptor: (message: string) => void): () => void {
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
    // Nothing tells whose state machine it was, so every replay counts as failed.
    for (const interceptor of interceptors) interceptor(message);
    return true;
  }
  target.emit = wrapper;
  return () => {
    // Another library may have wrapped it in turn.
    if (target.emit !== wrapper) return;
    if (isOwn) target.emit = emit;
    else Reflect.deleteProperty(target, 'emit');
  };
}
