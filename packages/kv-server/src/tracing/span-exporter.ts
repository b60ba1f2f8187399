import type { Cancel, Clock, Random } from '@seaworthy/core';
import { every } from '@seaworthy/replica/internal';

import { CollectorUnavailable, otlpOf, PartialSuccess, type SpanRecord } from './otlp.ts';

export interface SpanExporterOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The name of this node. */
  readonly node: string;
  readonly send: (body: string) => Promise<void>;
  readonly onWarning: (message: string) => void;
}

const SEND_MS = 2_000;
/** New spans are dropped while this many are unsent. */
const MAX_WAITING = 8_192;
const MAX_SENT = 1_024;
const MAX_BACKOFF_MS = 30_000;
/** A batch is dropped after this long, so that one which the collector never takes cannot block the others. */
const GIVE_UP_MS = 300_000;

type Trouble = 'delayed' | 'dropped' | 'overflow' | 'partial';

/** Sends spans in batches, and repeats a batch as OTLP prescribes. */
export class SpanExporter {
  readonly #options: SpanExporterOptions;
  readonly #cancel: Cancel;
  readonly #waiting: SpanRecord[] = [];
  /** Each trouble is reported once, until a batch has been taken whole. */
  readonly #reported = new Set<Trouble>();
  /** Set while the oldest spans wait for another attempt. */
  #retry: { readonly since: number; readonly count: number; readonly at: number } | null = null;
  #sending: Promise<void> | null = null;

  constructor(options: SpanExporterOptions) {
    this.#options = options;
    const { clock } = options;
    this.#cancel = every(clock, SEND_MS, () => {
      if (this.#retry === null || clock.monotonicNow() >= this.#retry.at) void this.#flush();
    });
  }

  add(span: SpanRecord): void {
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push(span);
    else
      this.#warn('overflow', `new spans are dropped, because ${MAX_WAITING} are waiting for the collector`);
  }

  /** Makes one last attempt to send what is waiting. */
  async close(): Promise<void> {
    this.#cancel();
    await this.#flush();
  }

  #flush(): Promise<void> {
    return (this.#sending ??= this.#sendAll().finally(() => (this.#sending = null)));
  }

  async #sendAll(): Promise<void> {
    const { node, send } = this.#options;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.slice(0, MAX_SENT);
      try {
        await send(otlpOf(node, batch));
        this.#reported.clear();
      } catch (error) {
        const { message } = error as Error;
        if (error instanceof CollectorUnavailable && this.#planRetry(error))
          return this.#warn('delayed', `traces cannot be sent yet, and wait for another attempt: ${message}`);
        if (error instanceof PartialSuccess) this.#warn('partial', message);
        else this.#warn('dropped', `traces cannot be sent, and are dropped: ${message}`);
      }
      this.#retry = null;
      this.#waiting.splice(0, batch.length);
    }
  }

  /** Returns false if the batch has been tried for too long. */
  #planRetry({ retryAfter }: CollectorUnavailable): boolean {
    const { clock, random } = this.#options;
    const now = clock.monotonicNow();
    const { since, count } = this.#retry ?? { since: now, count: 0 };
    if (now - since >= GIVE_UP_MS) return false;
    const backoffMs = Math.min(SEND_MS * 2 ** count, MAX_BACKOFF_MS) * (1 - random.uint32() / 2 ** 33);
    const delayMs = Math.min(delayIn(retryAfter, clock) ?? backoffMs, GIVE_UP_MS);
    this.#retry = { since, count: count + 1, at: now + delayMs };
    return true;
  }

  #warn(trouble: Trouble, message: string): void {
    if (this.#reported.has(trouble)) return;
    this.#reported.add(trouble);
    this.#options.onWarning(message);
  }
}

/** The milliseconds that a `Retry-After` header asks for; null if it is missing or malformed. */
function delayIn(header: string | null, clock: Clock): number | null {
  if (header === null) return null;
  const ms = /^\d+$/.test(header) ? 1_000 * Number(header) : Date.parse(header) - clock.wallNow();
  return Number.isNaN(ms) ? null : ms;
}
