import fs from 'node:fs';
import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { Script } from 'node:vm';

import { Timeline, type Timer } from './timeline.test.support.ts';

/**
 * The number of steps, each an immediate, that are scheduled at a time. Node.js settles all promises between two
 * immediates, and runs a whole batch of immediates in one turn of its event loop.
 */
const STEPS_PER_TURN = 500;

const { setImmediate: realImmediate } = globalThis;

type AsyncFunction = (...parameters: unknown[]) => unknown;

/** Takes over the timers and monotonic clocks of the whole process until {@link restore} is called. */
export class VirtualTime {
  readonly timeline: Timeline = new Timeline();
  readonly #undo: (() => void)[] = [];
  #fileCalls = 0;
  #isRunning = false;
  #isTurnScheduled = false;

  constructor() {
    this.#replaceTimers();
    this.#replace(performance, { now: () => this.timeline.now });
    this.#replace(process.hrtime, { bigint: () => BigInt(Math.round(this.timeline.now * 1e6)) });
    // Drop the timeout of scripts. It is measured in real time, and costs a thread for each call of a checker.
    const runInContext = Reflect.get<Script, 'runInContext'>(Script.prototype, 'runInContext');
    this.#replace(Script.prototype, {
      runInContext(this: Script, context: object): unknown {
        return runInContext.call(this, context);
      },
    });
    this.#replace(files, this.#counted(files, Object.keys(files)));
    this.#countFlushes();
    syncBuiltinESMExports();
  }

  /** Starts at the time 0, and lets time pass whenever no file call is pending. */
  start(): void {
    this.timeline.reset();
    this.#isRunning = true;
    this.#scheduleTurn();
  }

  /** Runs `act` starting at time 0, and stops the clock when `act` has settled. */
  async run<Result>(act: () => Promise<Result>): Promise<Result> {
    this.start();
    try {
      return await act();
    } finally {
      this.#isRunning = false;
    }
  }

  /** Returns to real time. Virtual timers that are still pending never fire. */
  restore(): void {
    this.#isRunning = false;
    for (const undo of this.#undo.splice(0)) undo();
    syncBuiltinESMExports();
  }

  get #mayPass(): boolean {
    return this.#isRunning && this.#fileCalls === 0;
  }

  #scheduleTurn(steps = 1): void {
    if (this.#isTurnScheduled || !this.#mayPass) return;
    this.#isTurnScheduled = true;
    const step = (): void => {
      if (this.#mayPass) this.timeline.step();
    };
    for (let count = 0; count < steps; count++) realImmediate(step);
    realImmediate(() => {
      this.#isTurnScheduled = false;
      this.#scheduleTurn(STEPS_PER_TURN);
    });
  }

  #replace(owner: object, replacements: Record<string, unknown>): void {
    for (const name of Object.keys(replacements)) {
      const original = Object.getOwnPropertyDescriptor(owner, name);
      this.#undo.push(() => {
        if (original === undefined) Reflect.deleteProperty(owner, name);
        else Object.defineProperty(owner, name, original);
      });
    }
    Object.assign(owner, replacements);
  }

  #replaceTimers(): void {
    const start = (run: () => void, delayMs = 0, repeats = false): Handle =>
      new Handle(this.timeline, run, delayMs, repeats);
    this.#replace(globalThis, {
      setTimeout: (run: () => void, delayMs?: number) => start(run, delayMs),
      setInterval: (run: () => void, delayMs?: number) => start(run, delayMs, true),
      setImmediate: (run: () => void) => start(run),
      clearTimeout: cancelOr(clearTimeout),
      clearInterval: cancelOr(clearInterval),
      clearImmediate: cancelOr(clearImmediate),
    });
    this.#replace(timers, { setTimeout: delay, setImmediate: (value: unknown) => delay(0, value) });
    this.#replace(AbortSignal, {
      timeout: (delayMs: number) => {
        const controller = new AbortController();
        start(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), delayMs);
        return controller.signal;
      },
    });
  }

  /**
   * Stops virtual time until a real file operation has finished. Otherwise the speed of the disk would affect the run.
   */
  #holdDuring<Result>(call: Promise<Result>): Promise<Result> {
    this.#fileCalls++;
    return call.finally(() => {
      this.#fileCalls--;
      this.#scheduleTurn();
    });
  }

  /** Returns wrappers of the named methods that stop virtual time until the method's promise has settled. */
  #counted(owner: object, names: readonly string[]): Record<string, AsyncFunction> {
    const counted: Record<string, AsyncFunction> = {};
    for (const name of names) {
      const method = (owner as Record<string, AsyncFunction>)[name];
      if (typeof method !== 'function') continue;
      counted[name] = (...parameters) => {
        const result = method.apply(owner, parameters);
        if (!(result instanceof Promise)) return result;
        return this.#holdDuring(result).then((value: object) =>
          name === 'open' ? Object.assign(value, this.#counted(value, ['read', 'stat', 'close'])) : value,
        );
      };
    }
    return counted;
  }

  /**
   * Stops virtual time while a write stream is being flushed and closed. The runner writes the history through such a
   * stream, and waits for the stream only after ending it.
   */
  #countFlushes(): void {
    const { createWriteStream } = fs;
    this.#replace(fs, {
      createWriteStream: (...parameters: Parameters<typeof createWriteStream>) => {
        const stream = createWriteStream(...parameters);
        const closed = new Promise<void>((resolve) => stream.once('close', resolve));
        const end = stream.end.bind(stream);
        return Object.assign(stream, {
          end: (...last: Parameters<typeof end>) => {
            void this.#holdDuring(closed);
            return end(...last);
          },
        });
      },
    });
  }
}

/** Timers that were set before virtual time began are real, and only the original `clear` function can cancel them. */
function cancelOr<Real>(clear: (timer: Real) => void): (timer: Handle | Real) => void {
  return (timer) => (timer instanceof Handle ? timer.cancel() : clear(timer));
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
