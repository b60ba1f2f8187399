import type { Settings } from '../options.ts';
import { decodeWatch, encodeCommand, encodeWatch, restampWatch } from '../wire/index.ts';
import type { Answer, Reply, Request } from '../wire/index.ts';
import { Call, type CallOptions, type Verdict } from './call.ts';
import type { Channel } from './channel.ts';
import type { DeadlineQueue } from './deadline-queue.ts';
import type { Link } from './link.ts';
import type { Pending } from './pending.ts';

export interface WatchCallOptions extends Omit<CallOptions, 'toResult'> {
  readonly channel: CallOptions['channel'] & Pick<Channel, 'pauseWatch'>;
  /** The first revision whose changes are wanted. */
  readonly since: number;
  /** Receives each page of changes, in order. */
  readonly onPage: (answer: Answer) => void;
}

/**
 * A streaming watch that survives reconnects: each attempt resumes after the last page received.
 */
export class WatchCall extends Call {
  readonly #onPage: (answer: Answer) => void;
  readonly #channel: WatchCallOptions['channel'];
  #next: number;
  #isPaused = false;

  constructor({ since, onPage, ...options }: WatchCallOptions) {
    super({ ...options, toResult: () => undefined });
    this.#next = since;
    this.#onPage = onPage;
    this.#channel = options.channel;
  }

  /** The first revision whose changes the watch has not received. */
  get next(): number {
    return this.#next;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /**
   * Asks the server to hold back further changes, or to send them again. Pages that are on their way still arrive. A
   * watch that cannot be paused is stopped.
   */
  setPaused(isPaused: boolean): void {
    if (isPaused === this.isPaused || this.settled) return;
    this.#isPaused = isPaused;
    if (!this.#channel.pauseWatch(this, isPaused) && isPaused) this.stop();
  }

  /** Tells the server that the reader of a paused watch is still making progress. */
  renewPause(): void {
    if (this.#isPaused && !this.settled) this.#channel.pauseWatch(this, true);
  }

  /** Ends the watch without an error. */
  stop(): void {
    this.succeedWith(undefined);
  }

  override beginAttempt(): Uint8Array {
    // The new request is not paused. Its first page pauses it again if the reader still lags.
    this.#isPaused = false;
    restampWatch(this.bytes, this.#next);
    return super.beginAttempt();
  }

  override staysOpenAfter(reply: Reply): boolean {
    return reply.ok && reply.answer.succeeded;
  }

  override receive(reply: Reply): Verdict {
    if (!reply.ok) return super.receive(reply);
    if (!reply.answer.succeeded) return 'again';
    this.#next = reply.answer.revision + 1;
    this.stalls = undefined;
    this.#onPage(reply.answer);
    return 'open';
  }
}

/**
 * Whether the server of `link` has the history that the watches among `calls` need. Their present server keeps
 * compacted changes for them, and knows that a quiet watch has missed nothing. Another server would end them with
 * `compacted`.
 */
export async function canResume(calls: readonly Call[], link: Link): Promise<boolean> {
  const watches = calls.filter((call) => call instanceof WatchCall).filter(({ settled }) => !settled);
  const [oldest] = watches.sort((a, b) => a.next - b.next);
  if (oldest?.request.op !== 'watch') return true;
  const body = encodeWatch({
    ...decodeWatch(oldest.request.body),
    since: oldest.next,
    waitMs: 0,
    stays: false,
  });
  return (await link.ask(encodeCommand({ op: 'watch', body })))?.reply.ok === true;
}

/**
 * A heartbeat: a long poll for a change that hardly ever happens. The server answers it after
 * half the attempt timeout, so silence beyond that means failure.
 */
export async function heartbeat(
  channel: Channel,
  open: DeadlineQueue<Pending>,
  { attemptTimeoutMs, timeoutMs }: Settings,
): Promise<void> {
  const waitMs = Math.floor(attemptTimeoutMs / 2);
  const range = { key: Uint8Array.of(0), end: null };
  const body = encodeWatch({ range, since: 0, waitMs, previous: false, only: 'deletes' });
  const request: Request = { op: 'watch', body };
  const call = new Call({ open, timeoutMs, request, toResult: () => undefined, channel });
  channel.submit(call);
  await call.promise.catch(() => undefined);
}
