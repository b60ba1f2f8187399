// Named imports keep the real functions while a test runner's fake timers replace the global ones.
import { clearTimeout, setTimeout } from 'node:timers';

import { settlePromises } from '../engine/world/scheduler.ts';
import type { Guards } from './guards/guards.ts';

/** The limit on the real time that one `snapshot()` or `restore()` takes. */
const LIMIT_MS = 10_000;

export interface RealWorkOptions {
  readonly guards: Guards;
  /** Runs a task within the simulation, at the same virtual time. */
  readonly defer: (run: () => void) => void;
  readonly onStalled: (message: string) => void;
}

interface Job {
  readonly method: string;
  /** Performs the work, and never rejects. */
  readonly run: () => Promise<void>;
}

/**
 * Runs the asynchronous methods of binary state machines, which may wait for real files. The methods run one at a time
 * while virtual time is stopped, and the simulation receives their results only afterwards. A seed therefore replays
 * exactly, no matter how long the file operations take.
 */
export class RealWork {
  /** Whether any work has waited for something outside the simulation. */
  hasWaited = false;
  readonly #options: RealWorkOptions;
  #jobs: Job[] = [];

  constructor(options: RealWorkOptions) {
    this.#options = options;
  }

  get isPending(): boolean {
    return this.#jobs.length > 0;
  }

  /** `work` runs at the end of the current step. It must not wait for anything within the simulation. */
  add<Value>(method: string, work: () => Promise<Value>): Promise<Value> {
    return new Promise((resolve) => {
      const run = async (): Promise<void> => {
        const result = work();
        await result.catch(() => undefined);
        this.#options.defer(() => resolve(result));
      };
      this.#jobs.push({ method, run });
    });
  }

  /**
   * Requests the first part of a snapshot immediately, as a replica does. That is necessary because an `async
   * *snapshot()` copies its state only when its first part is requested. The returned function reads the remaining
   * parts.
   */
  beginReading(snapshot: AsyncIterable<Uint8Array>): () => Promise<Uint8Array[]> {
    const iterator = snapshot[Symbol.asyncIterator]();
    // Copy each part, because the state machine may reuse its memory.
    const next = async (): Promise<Uint8Array | null> => {
      const step = await iterator.next();
      return step.done === true
        ? null
        : step.value instanceof Uint8Array
          ? Buffer.from(step.value)
          : step.value;
    };
    const first = this.#options.guards.exempt(next);
    first.catch(() => undefined);
    return async () => {
      const parts: Uint8Array[] = [];
      for (let part = await first; part !== null; part = await next()) parts.push(part);
      return parts;
    };
  }

  /** The parts of `snapshot`, for a reader within the simulation. */
  async *read(snapshot: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    yield* await this.add('snapshot()', this.beginReading(snapshot));
  }

  /** Lets `restore` read `chunks`, which come from within the simulation. */
  async restore(
    chunks: AsyncIterable<Uint8Array>,
    restore: (chunks: AsyncIterable<Uint8Array>) => unknown,
  ): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(Buffer.from(chunk));
    await this.add('restore()', async () => await restore(partsOf(parts)));
  }

  /** Runs all pending work. */
  async finish(): Promise<void> {
    const { guards, onStalled } = this.#options;
    guards.isExempt = true;
    try {
      for (const { method, run } of this.#jobs.splice(0)) {
        if (await this.#ends(run())) continue;
        return onStalled(
          `The state machine's ${method} has not ended within ${LIMIT_MS / 1_000} s of real time, so it cannot be simulated. This method may wait for I/O, such as a file. But the cluster is paused meanwhile, so the method must not wait for a command, another state machine or a fake timer.`,
        );
      }
    } finally {
      guards.isExempt = false;
      guards.install();
    }
  }

  async #ends(running: Promise<void>): Promise<boolean> {
    const seen = { hasEnded: false };
    void running.then(() => (seen.hasEnded = true));
    await settlePromises();
    if (seen.hasEnded) return true;
    this.hasWaited = true;
    // Remove the guards, because other code in this process can run while we wait on Node's event loop.
    this.#options.guards.remove();
    return await new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), LIMIT_MS);
      void running.then(() => {
        clearTimeout(timer);
        resolve(true);
      });
    });
  }
}

export async function* partsOf(parts: readonly Uint8Array[]): AsyncIterable<Uint8Array> {
  for (const part of parts) yield await Promise.resolve(part);
}

export function hasParts(snapshot: unknown): snapshot is AsyncIterable<Uint8Array> {
  return typeof snapshot === 'object' && snapshot !== null && Symbol.asyncIterator in snapshot;
}
