import { signal } from '@preact/signals';

import { messageOf, requestJson } from '../api.ts';
import { keepingLogin, requestChange } from '../check-in.ts';
import { Poller } from '../poller.ts';
import { ReadCache } from '../read-cache.ts';
import { askToConfirm, type Confirmation, type Tone } from '../ui/index.ts';
import { refreshIdentity, type Identity } from './identity.ts';
import type { Accounts } from './lockout.ts';

/** Each row adds this much to the delay before the lists are read again. */
const MS_PER_ROW = 2;

/** The data that the view shows. Only root may read the accounts. */
export const state = signal<{ readonly me: Identity; readonly accounts: Accounts | null } | null>(null);
/** The result of the last change. */
export const outcome = signal<{ readonly tone: Tone; readonly text: string } | null>(null);

const cache = new ReadCache();

export async function readList<Name extends keyof Accounts>(
  name: Name,
  end?: AbortSignal,
): Promise<Accounts[Name]> {
  return (await requestJson<Accounts>(`v1/${name}`, { signal: end ?? null }))[name];
}

function readAccounts(end: AbortSignal): Promise<Accounts> {
  return cache.get('accounts', async () => {
    const [users, roles, tokens] = await Promise.all([
      readList('users', end),
      readList('roles', end),
      readList('tokens', end),
    ]);
    const rows = roles.reduce((sum, role) => sum + 1 + role.permissions.length, users.length + tokens.length);
    return { value: { users, roles, tokens }, keepMs: rows * MS_PER_ROW };
  });
}

export const poller = new Poller(async (end) => {
  const me = await refreshIdentity(end);
  const accounts = me?.isRoot === true ? await readAccounts(end) : null;
  if (!end.aborted) state.value = me === null ? null : { me, accounts };
});

export function post<Answer>(path: string, body: object, options: RequestInit = {}): Promise<Answer> {
  return requestChange(path, { ...options, method: 'POST', body: JSON.stringify(body) });
}

export function remove(list: keyof Accounts, name: string, options: RequestInit = {}): Promise<unknown> {
  // The names `.` and `..` cannot appear in a URL's path, so use etcd's API, which takes the name in the body.
  if (name === '.' || name === '..')
    return list === 'users'
      ? post('v3/auth/user/delete', { name }, options)
      : post('v3/auth/role/delete', { role: name }, options);
  return requestChange(`v1/${list}/${encodeURIComponent(name)}`, { ...options, method: 'DELETE' });
}

/**
 * Makes a change, and then reads the accounts again. Polling is paused meanwhile, because the change may invalidate the
 * credentials that a poll would send.
 */
export async function change<Result>(make: () => Promise<Result>): Promise<Result> {
  outcome.value = null;
  return await poller.pause(() => keepingLogin(make).finally(() => cache.clear()));
}

/** Asks for confirmation, makes the change, and reports the result. */
export async function confirmChange(
  question: Confirmation,
  done: string,
  make: () => Promise<unknown>,
): Promise<void> {
  if (!(await askToConfirm(question))) return;
  try {
    await change(make);
    outcome.value = { tone: 'good', text: done };
  } catch (error) {
    outcome.value = { tone: 'bad', text: `${question.action} failed: ${messageOf(error)}.` };
  }
}
