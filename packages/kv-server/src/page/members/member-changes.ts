import { signal } from '@preact/signals';

import { messageOf, requestJson } from '../api.ts';
import { summaryOf } from '../headline.ts';
import { isOutdated } from '../overview/is-outdated.ts';
import type { Frame } from '../recording.ts';
import { isFile, lostSince, moment } from '../state.ts';
import type { Member } from './member-rows.ts';

const POLL_MS = 3_000;

export const members = signal<readonly Member[]>([]);
/** The progress or the result of the last change. */
export const lastChange = signal<{ readonly tone: 'info' | 'good' | 'bad'; readonly text: string } | null>(
  null,
);

/** A failure leaves the last list in place; the feed shows what is wrong. */
async function refresh(): Promise<void> {
  if (isFile.peek() || lostSince.peek() !== null) return;
  const answer = await requestJson<{ members: readonly Member[] }>('v1/members').catch(() => null);
  if (answer !== null) members.value = answer.members;
}

/** Polls the list of members until `end`. */
export function watchMembers(end: AbortSignal): void {
  if (lastChange.peek()?.tone !== 'info') lastChange.value = null;
  void refresh();
  const timer = window.setInterval(() => void refresh(), POLL_MS);
  end.addEventListener('abort', () => window.clearInterval(timer));
}

/** Why the members cannot be changed now; null if they can. */
export function obstacleOf(frame: Frame): string | null {
  if (moment.value !== null) return 'Members cannot be changed while you view the past.';
  if (isOutdated()) return 'Members cannot be changed while this page’s server does not respond.';
  return summaryOf(frame).leader === null ? 'Members cannot be changed without a leader.' : null;
}

/** Requests a change, and reports it as `what`. Resolves with whether it succeeded. */
export async function change(what: string, method: string, path: string, body?: unknown): Promise<boolean> {
  lastChange.value = { tone: 'info', text: `${what}…` };
  try {
    await requestJson(path, { method, body: body === undefined ? null : JSON.stringify(body) });
    lastChange.value = { tone: 'good', text: `${what}: done.` };
    return true;
  } catch (error) {
    lastChange.value = { tone: 'bad', text: `${what}: ${messageOf(error)}` };
    return false;
  } finally {
    void refresh();
  }
}
