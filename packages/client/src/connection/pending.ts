import { forCaller, formatMs, SeaworthyError } from '../errors.ts';
import { onAbort } from '../util/abort.ts';
import type { Expiring, DeadlineQueue, DeadlineEntry } from './deadline-queue.ts';

export interface PendingOptions {
  /** The queue that holds the call until it is settled. */
  readonly open: DeadlineQueue<Pending>;
  /** The timeout, counted from now; Infinity for none. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * A promise that is settled once: by an answer, its deadline, its signal, or the closing of the
 * client.
 */
export abstract class Pending implements Expiring {
  readonly promise: Promise<unknown>;
  readonly timeoutMs: number;
  /** The key to report in the call's error. */
  key: string | Uint8Array | undefined;
  readonly #open: DeadlineQueue<Pending>;
  #entry: DeadlineEntry<Pending>;
  #resolve!: (result: unknown) => void;
  #observer: { resolve(): void; reject(error: SeaworthyError): void } | undefined;
  #settled = false;
  #stopListening: (() => void) | undefined;

  protected constructor({ open, timeoutMs, signal }: PendingOptions) {
    this.timeoutMs = timeoutMs;
    this.#open = open;
    this.promise = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    this.#entry = open.add(this);
    if (signal !== undefined) this.#listen(signal);
  }

  get settled(): boolean {
    return this.#settled;
  }

  /** On the client's monotonic clock. */
  get deadline(): number {
    return this.#entry.deadline;
  }

  fail(error: SeaworthyError): void {
    if (!this.#end()) return;
    this.#observer?.reject(error);
    this.#resolve(this.#rejection(error));
  }

  /**
   * Returns a second promise that settles when the call ends, for tracing. The caller's promise cannot be shared,
   * because V8's async stack traces follow only a promise that has exactly one handler.
   */
  observe(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#observer = { resolve, reject };
    });
  }

  /** The caller's deadline passed. */
  abstract expire(): void;

  /** Whether the request may have taken effect by now. */
  protected abstract get mayHaveHappened(): boolean;

  /** Fails the call because it was aborted or the client was closed. */
  abandon(code: 'aborted' | 'closed', message: string, cause?: unknown): void {
    const outcome = this.mayHaveHappened ? 'unknown' : 'none';
    const full = outcome === 'unknown' ? `${message}; it may or may not have happened` : message;
    this.fail(new SeaworthyError(code, full, { cause, outcome }));
  }

  /** Starts the timeout again, after it has expired. */
  protected restart(): void {
    this.#entry = this.#open.add(this);
  }

  protected succeedWith(result: unknown): void {
    if (!this.#end()) return;
    this.#observer?.resolve();
    this.#resolve(result);
  }

  /** A hook that runs once, on success and on failure. */
  protected onSettled(): void {
    // Subclasses override this.
  }

  /**
   * Rejects with the caller's stack trace, at no cost to calls that succeed. An error created in an async function
   * lists the functions that await it (V8's async stack traces). {@link promise} adopts the promise of this method a
   * microtask later.
   */
  async #rejection(error: SeaworthyError): Promise<never> {
    await Promise.resolve();
    await Promise.resolve();
    throw forCaller(error, this.key);
  }

  #listen(signal: AbortSignal): void {
    this.#stopListening = onAbort(signal, () => {
      this.abandon('aborted', 'the call was aborted', signal.reason);
    });
  }

  #end(): boolean {
    if (this.#settled) return false;
    this.#settled = true;
    this.#open.remove(this.#entry);
    this.#stopListening?.();
    this.onSettled();
    return true;
  }
}

/** Supplies the reason for having no connection, for error messages. */
export interface FailureSource {
  readonly failure: SeaworthyError | undefined;
}

/** Waits until a channel is connected. */
export class ReadyWait extends Pending {
  readonly #channel: FailureSource;

  constructor(options: PendingOptions, channel: FailureSource) {
    super(options);
    this.#channel = channel;
  }

  succeed(): void {
    this.succeedWith(undefined);
  }

  protected override get mayHaveHappened(): boolean {
    return false;
  }

  override expire(): void {
    this.fail(
      new SeaworthyError('unavailable', `no server could be reached within ${formatMs(this.timeoutMs)}`, {
        cause: this.#channel.failure,
      }),
    );
  }
}
