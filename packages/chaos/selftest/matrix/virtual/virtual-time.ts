import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { Script } from 'node:vm';

import { Timeline, type Timer } from './timeline.ts';

/** Node.js settles all promises between two immediates, and a batch of them shares one turn of its event loop. */
const STEPS_PER_TURN = 500;

const { setImmediate: realImmediate } = globalThis;

type AsyncFunction = (...parameters: unknown[]) => unknown;

/** Takes over the timers and monotonic clocks of the whole process, for good. Only a worker process may make one. */
export class VirtualTime {
  readonly timeline = new Timeline();
  #fileCalls = 0;

  constructor() {
    const { timeline } = this;
    const start = (run: () => void, delayMs = 0, repeats = false): Handle =>
      new Handle(timeline, run, delayMs, repeats);
    const cancel = (handle: Handle | undefined): void => handle?.cancel();
    Object.assign(globalThis, {
      setTimeout: (run: () => void, delayMs?: number) => start(run, delayMs),
      setInterval: (run: () => void, delayMs?: number) => start(run, delayMs, true),
      setImmediate: (run: () => void) => start(run),
      clearTimeout: cancel,
      clearInterval: cancel,
      clearImmediate: cancel,
    });
    Object.assign(timers, { setTimeout: delay });
    performance.now = () => timeline.now;
    process.hrtime.bigint = () => BigInt(Math.round(timeline.now * 1e6));
    AbortSignal.timeout = (delayMs) => {
      const controller = new AbortController();
      start(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), delayMs);
      return controller.signal;
    };
    // The timeout of a script is in real time, and costs a thread for each call of a checker.
    const runInContext = Reflect.get<Script, 'runInContext'>(Script.prototype, 'runInContext');
    Script.prototype.runInContext = function (context): unknown {
      return runInContext.call(this, context);
    };
    this.#countCalls(files, Object.keys(files));
    syncBuiltinESMExports();
  }

  /** Runs `act` from the time 0, and lets time pass whenever it waits for nothing but timers. */
  async run<Result>(act: () => Promise<Result>): Promise<Result> {
    this.timeline.reset();
    let isOver = false;
    const step = (): void => {
      if (!isOver && this.#fileCalls === 0) this.timeline.step();
    };
    const turn = (): void => {
      if (isOver) return;
      if (this.#fileCalls === 0) for (let count = 0; count < STEPS_PER_TURN; count++) realImmediate(step);
      realImmediate(turn);
    };
    realImmediate(turn);
    try {
      return await act();
    } finally {
      isOver = true;
    }
  }

  /** The runner writes real files. Time stands still meanwhile, or the speed of the disk would change the run. */
  #countCalls(owner: object, names: readonly string[]): void {
    const methods = owner as Record<string, AsyncFunction>;
    for (const name of names) {
      const method = methods[name];
      if (typeof method !== 'function') continue;
      methods[name] = (...parameters) => {
        const result = method.apply(owner, parameters);
        if (!(result instanceof Promise)) return result;
        this.#fileCalls++;
        return result
          .then((value: unknown) => {
            if (name === 'open') this.#countCalls(value as object, ['read', 'stat', 'close']);
            return value;
          })
          .finally(() => this.#fileCalls--);
      };
    }
  }
}

/** What `setTimeout` returns. */
class Handle {
  #timer: Timer;

  constructor(timeline: Timeline, run: () => void, delayMs: number, repeats: boolean) {
    // As in Node.js, a timer takes at least a millisecond, so a loop of them cannot keep time from passing.
    const periodMs = Math.max(1, delayMs);
    const again = (): void => {
      this.#timer = timeline.after(periodMs, again);
      run();
    };
    this.#timer = timeline.after(periodMs, repeats ? again : run);
  }

  cancel(): void {
    this.#timer.run = undefined;
  }

  unref(): this {
    return this;
  }
}

function delay<Value>(
  delayMs: number,
  value: Value,
  { signal }: { signal?: AbortSignal } = {},
): Promise<Value> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const onAbort = (): void => {
      clearTimeout(timer);
      reject(signal?.reason as Error);
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', onAbort);
      resolve(value);
    }, delayMs);
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}
