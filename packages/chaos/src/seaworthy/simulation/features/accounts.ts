import { isSeaworthyError, type Client, type Permission } from '@seaworthy/client';

import { attempt, type Host } from './host.ts';
import { DATA_PREFIX, HELD_PREFIX, MIRRORED_PREFIX, NOTICE_KEY } from './store-client.ts';

/** The token of each user; null without access control. */
export type Tokens = Readonly<Record<'root' | 'app' | 'guest', string | null>>;

export const NO_TOKENS: Tokens = { root: null, app: null, guest: null };
export const GUEST_RIGHTS: readonly Permission[] = [
  { prefix: DATA_PREFIX, access: 'read' },
  { prefix: NOTICE_KEY, access: 'read' },
];
const APP_RIGHTS: readonly Permission[] = [
  { prefix: DATA_PREFIX, access: 'readwrite' },
  { prefix: HELD_PREFIX, access: 'readwrite' },
  { prefix: MIRRORED_PREFIX, access: 'read' },
];
const RETRY_MS = 200;

/** Repeats a call until it succeeds. */
export async function retryUntilSuccess<Result>(host: Host, call: () => Promise<Result>): Promise<Result> {
  for (;;) {
    const result = await attempt(call());
    if (!isSeaworthyError(result)) return result;
    await host.wait(RETRY_MS);
  }
}

export function passwordOf(user: string): string {
  return `the password of ${user}`;
}

/** Creates the users, each with a password and a token. */
export async function createUsers(host: Host, { access }: Client): Promise<Tokens> {
  await retryUntilSuccess(host, () => access.setRole('app', APP_RIGHTS));
  await retryUntilSuccess(host, () => access.setRole('guest', GUEST_RIGHTS));
  const create = async (name: string): Promise<string> => {
    await retryUntilSuccess(host, () => access.setUser(name, { roles: [name], password: passwordOf(name) }));
    return (await retryUntilSuccess(host, () => access.createToken(name))).token;
  };
  return { root: await create('root'), app: await create('app'), guest: await create('guest') };
}
