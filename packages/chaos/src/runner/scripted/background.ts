// A running system has child processes, sockets and polls all over its environment, and a test that forgets `stop` would never
// end. So every handle that is opened on behalf of the system is unreferenced, and only a call that is under way keeps the
// process alive. An async hook finds the handles, since those who open them also serve runs, which need them referenced.
import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { clearInterval, setInterval } from 'node:timers';

import { MAX_TIMER_MS } from '../../util/deadline.ts';

const HANDLES = new Set([
  'Timeout',
  'PROCESSWRAP',
  'PIPEWRAP',
  'PIPESERVERWRAP',
  'TCPWRAP',
  'TCPSERVERWRAP',
  'UDPWRAP',
]);

const isOfSystem = new AsyncLocalStorage<boolean>();
const hook = createHook({
  init(_id, type, _trigger, handle: { unref?(): void }) {
    // The handle is still being constructed.
    if (HANDLES.has(type) && isOfSystem.getStore() === true)
      void Promise.resolve().then(() => handle.unref?.());
  },
});

/** Those that are open, each with what it does when the process has nothing else left to do. */
const open = new Map<Background, (() => Promise<void>) | undefined>();

function finishAll(): void {
  // What a failure leaves behind is removed at the exit.
  for (const finish of open.values()) finish?.().catch(() => undefined);
}

/** The handles that `act` opens stay referenced, since a function of the test may share its connections with the test. */
export function asTest<Result>(act: () => Result): Result {
  return isOfSystem.run(false, act);
}

/** The opposite of {@link asTest}, for what such a function asks of the system. */
export function asSystem<Result>(act: () => Result): Result {
  return isOfSystem.run(true, act);
}

/** Runs the work of one system without keeping the process alive afterwards. */
export class Background {
  constructor() {
    if (open.size === 0) {
      hook.enable();
      process.on('beforeExit', finishAll);
    }
    open.set(this, undefined);
  }

  async run<Result>(act: () => Promise<Result>): Promise<Result> {
    if (!open.has(this)) return await act();
    const keepAlive = asTest(() => setInterval(() => undefined, MAX_TIMER_MS));
    try {
      return await asSystem(act);
    } finally {
      clearInterval(keepAlive);
    }
  }

  /** `finish` is called when the process would otherwise exit, and must lead to `close`. */
  onIdle(finish: () => Promise<void>): void {
    open.set(this, finish);
  }

  close(): void {
    if (!open.delete(this) || open.size > 0) return;
    // Both slow every promise of the process down.
    hook.disable();
    isOfSystem.disable();
    process.off('beforeExit', finishAll);
  }
}
