import { computed, signal, type ReadonlySignal } from '@preact/signals';

import { ApiError, messageOf } from '../api.ts';
import { poll } from '../poll.ts';
import { outage } from '../poller.ts';
import { Reader } from './store.ts';

const INTERVAL_MS = 1_000;
/** The pause after a round of polling grows by this much for each request in the round. */
const PAUSE_PER_REQUEST_MS = 100;
/** How long a linearizable read may take before the server's own copy is read. */
const PROBE_MS = 2_500;

const hasProbeFailed = signal(false);

const isMajorityLost = computed(() => outage.value === 'majority');

/** Whether keys come from the server's own copy, because no majority confirms them. */
export const isStale: ReadonlySignal<boolean> = computed(() => hasProbeFailed.value || isMajorityLost.value);

export interface Failure {
  /** Empty if the server did not answer. */
  readonly code: string;
  readonly message: string;
}

export function failureOf(error: unknown): Failure {
  if (error instanceof ApiError) return { code: error.code, message: error.message };
  return { code: '', message: messageOf(error) };
}

export interface KeyReads<Probe> {
  /** A cheap read that tells whether anything has changed. */
  readonly probe: (reader: Reader) => Promise<Probe>;
  readonly update: (reader: Reader, probe: Probe) => Promise<void>;
  readonly fail: (failure: Failure) => void;
}

/**
 * Polls until `end` is aborted, or until a request is refused permanently. Polling is used because its cost does not
 * depend on the rate of writes, whereas a watch would send every change with its value.
 */
export function pollKeys<Probe>(poller: KeyReads<Probe>, end: AbortSignal): Promise<void> {
  return poll(async (isFirst) => {
    try {
      return Math.max(INTERVAL_MS, (await round(poller, end, isFirst)) * PAUSE_PER_REQUEST_MS);
    } catch (error) {
      if (end.aborted) return null;
      poller.fail(failureOf(error));
      return error instanceof ApiError && error.status < 500 ? null : INTERVAL_MS;
    }
  }, end);
}

/** Runs one round of polling, and resolves with the number of requests that it made. */
async function round<Probe>(
  { probe, update }: KeyReads<Probe>,
  end: AbortSignal,
  isFirst: boolean,
): Promise<number> {
  // Skip the linearizable read if the majority is known to be lost. Also skip it in the first round if the previous
  // probe failed, so that a user who has just clicked does not have to wait.
  const isHopeless = isMajorityLost.peek() || (isFirst && hasProbeFailed.peek());
  const confirmed = isHopeless ? null : await confirm(probe, end);
  const reader = new Reader(end, confirmed === null);
  const result = confirmed === null ? await probe(reader) : confirmed.result;
  if (!isHopeless) hasProbeFailed.value = confirmed === null;
  await update(reader, result);
  return reader.requests;
}

/** Probes with a linearizable read; null if no majority confirms it in time. */
async function confirm<Probe>(
  probe: KeyReads<Probe>['probe'],
  end: AbortSignal,
): Promise<{ readonly result: Probe } | null> {
  const timeout = AbortSignal.timeout(PROBE_MS);
  try {
    return { result: await probe(new Reader(AbortSignal.any([end, timeout]))) };
  } catch (error) {
    if (timeout.aborted || (error instanceof ApiError && error.code === 'not_leader')) return null;
    throw error;
  }
}
