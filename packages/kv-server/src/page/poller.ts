import { computed, effect, signal, untracked } from '@preact/signals';
import type { VNode } from 'preact';

import { messageOf } from './api.ts';
import { summaryOf } from './headline.ts';
import { poll } from './poll.ts';
import { route } from './router.ts';
import { isFile, lostForMs, shown } from './state.ts';
import { notice } from './ui/index.ts';

/** Why the cluster cannot serve a current read or a change; null if it can. */
export const outage = computed<'recording' | 'connecting' | 'lost' | 'election' | 'majority' | null>(() => {
  if (isFile.value) return 'recording';
  if (lostForMs.value !== null) return 'lost';
  const frame = shown.value.recording.latest;
  if (frame === null) return 'connecting';
  const { leader, spare } = summaryOf(frame);
  return leader !== null ? null : spare < 0 ? 'majority' : 'election';
});

/** The tooltip that explains why controls that make changes are disabled, or null if they are enabled. */
export function whyUnavailable(): string | null {
  if (outage.value === 'lost') return 'The server does not answer';
  return outage.value === null ? null : 'Not possible until the cluster has a majority and a leader';
}

const POLL_MS = 2_000;

/**
 * Repeats a view's reads for as long as the cluster can answer them. When the route changes, it reads again at once.
 */
export class Poller {
  /** Why the last read failed. */
  readonly #error = signal<string | null>(null);
  readonly #round = signal(0);
  readonly #pauses = signal(0);
  readonly #read: (end: AbortSignal) => Promise<void>;

  constructor(read: (end: AbortSignal) => Promise<void>) {
    this.#read = read;
  }

  start(end: AbortSignal): void {
    const stop = effect(() => {
      void [route.value, this.#round.value];
      if (outage.value !== null || this.#pauses.value > 0) return undefined;
      const round = new AbortController();
      untracked(() => void poll(() => this.#readOnce(round.signal), round.signal));
      return () => round.abort();
    });
    end.addEventListener('abort', stop);
  }

  /** Reads again now. A read in flight is dropped, as it may be older than a change that was just made. */
  refresh(): void {
    this.#round.value++;
  }

  /** Suspends the reads while `work` runs, and resumes them when it has ended. */
  async pause<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#pauses.value++;
    try {
      return await work();
    } finally {
      this.#pauses.value--;
    }
  }

  /** A notice that explains why the data described by `what` is out of date, or null if there is nothing to report. */
  notice(what: string, hasData: boolean): VNode | null {
    const stale = hasData ? ' What you see is from before.' : '';
    if (outage.value === 'majority')
      return notice('warn', `The cluster has no majority, so ${what} cannot be read or changed.${stale}`);
    if (outage.value === 'election') return notice('warn', `The cluster is electing a leader.${stale}`);
    if (outage.value === 'lost' && hasData) return notice('warn', stale.trim());
    const error = outage.value === null ? this.#error.value : null;
    return error === null ? null : notice('warn', `Could not read ${what}: ${error}.${stale}`);
  }

  /** Reads once, and resolves with the length of the pause before the next read. */
  async #readOnce(end: AbortSignal): Promise<number> {
    try {
      await this.#read(end);
      this.#error.value = null;
    } catch (error) {
      if (!end.aborted) this.#error.value = messageOf(error);
    }
    return POLL_MS;
  }
}
