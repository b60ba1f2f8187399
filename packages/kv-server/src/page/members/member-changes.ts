import { signal } from '@preact/signals';

import { refreshIdentity } from '../access/identity.ts';
import { messageOf, requestJson } from '../api.ts';
import { checkIn, requestChange } from '../check-in.ts';
import { summaryOf } from '../headline.ts';
import { poll, refresh } from '../poll.ts';
import type { Frame } from '../recording.ts';
import { isFile, moment, shown } from '../state.ts';
import type { Member } from './member-rows.ts';

const POLL_MS = 3_000;

export const members = signal<readonly Member[]>([]);
/** The progress or the result of the last change. */
export const lastChange = signal<{ readonly tone: 'info' | 'good' | 'bad'; readonly text: string } | null>(
  null,
);

/** Whether access control is on, and the user is known not to have the role root. */
const lacksRoot = signal(false);

/** Runs one round of polling. If it fails, the previous list stays in place, and the live feed shows what is wrong. */
async function readRound(): Promise<number> {
  if (!isFile.peek()) await Promise.allSettled([refreshMembers(), refreshRights()]);
  return POLL_MS;
}

async function refreshMembers(): Promise<void> {
  ({ members: members.value } = await requestJson<{ members: readonly Member[] }>('v1/members'));
}

async function refreshRights(): Promise<void> {
  const { enabled, user } = await checkIn();
  const now = shown.peek().recording.latest;
  if (!enabled || user === null) lacksRoot.value = enabled;
  // Reading a user's roles needs a leader.
  else if (now !== null && summaryOf(now).leader !== null)
    lacksRoot.value = (await refreshIdentity())?.isRoot !== true;
}

/** Polls the list of members until `end`. */
export function watchMembers(end: AbortSignal): void {
  if (lastChange.peek()?.tone !== 'info') lastChange.value = null;
  void poll(readRound, end);
}

/** Why the members cannot be changed now; null if they can. */
export function obstacleOf(frame: Frame | null): string | null {
  if (isFile.value || moment.value !== null) return 'Members cannot be changed while you view the past.';
  if (frame === null) return 'Members cannot be changed until this page’s server responds.';
  if (summaryOf(frame).leader === null) return 'Members cannot be changed without a leader.';
  return lacksRoot.value ? 'To change the members, log in as a user with the role root.' : null;
}

/** Requests a change, and reports its progress under the description `what`. Resolves with whether it succeeded. */
export function change(what: string, method: string, path: string, body?: unknown): Promise<boolean> {
  return report(what, () => request(method, path, body));
}

/**
 * Makes a {@link change} to the member `id`, unless that member has left. The check is needed because the API treats an
 * unknown id as a name, and would then change a node that has since joined under that name.
 */
export function changeMember(
  id: string,
  what: string,
  method: string,
  path: string,
  body?: unknown,
): Promise<boolean> {
  return report(what, async () => {
    await refreshMembers();
    if (!members.peek().some((member) => member.id === id)) throw new Error('it is not a member any more');
    await request(method, path, body);
  });
}

async function request(method: string, path: string, body: unknown): Promise<void> {
  await requestChange(path, { method, body: body === undefined ? null : JSON.stringify(body) });
}

async function report(what: string, make: () => Promise<void>): Promise<boolean> {
  lastChange.value = { tone: 'info', text: `${what}…` };
  try {
    await make();
    lastChange.value = { tone: 'good', text: `${what}: done.` };
    return true;
  } catch (error) {
    lastChange.value = { tone: 'bad', text: `${what}: ${messageOf(error)}` };
    return false;
  } finally {
    refresh();
  }
}
