import type { Settings } from '../options.ts';
import { encodeWatch, restampWatch, type Answer, type Reply, type Request } from '../wire/index.ts';
import { Call, type CallOptions, type Verdict } from './call.ts';
import type { Channel } from './channel.ts';
import type { DeadlineQueue } from './deadline-queue.ts';
import type { Pending } from './pending.ts';

export interface WatchCallOptions extends Omit<CallOptions, 'toResult'> {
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
  #next: number;

  constructor({ since, onPage, ...options }: WatchCallOptions) {
    super({ ...options, toResult: () => undefined });
    this.#next = since;
    this.#onPage = onPage;
  }

  /** Ends the watch without an error. */
  stop(): void {
    this.succeedWith(undefined);
  }

  override beginAttempt(): Uint8Array {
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
