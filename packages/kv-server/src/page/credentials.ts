import { batch, signal } from '@preact/signals';

import { hrefOf, parseRoute } from './route.ts';

/** The answer to `GET /v1/access`. A node answers from its own copy of the state, so the request needs no majority. */
export interface Access {
  readonly enabled: boolean;
  readonly user: string | null;
}

/** Who the server takes the page's user for; null until it has answered. */
export const access = signal<Access | null>(null);
/** The name of the user who has logged in with a password or a token. */
export const loggedInAs = signal<string | null>(null);
/** Whether the login has ended. The page then shows nothing, and waits to be loaded again. */
export const hasLoginEnded = signal(false);

/** The user's credentials. They are kept only in memory, so a reload forgets them. */
let header: string | null = null;

/** The `Authorization` header of the login, if there is one. */
export function authorization(): string | null {
  return header;
}

export function basicAuthorization(user: string, password: string): string {
  return `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}`;
}

/** Sends this `Authorization` header with all further requests. */
export function logInWith(accepted: string, user: string): void {
  header = accepted;
  batch(() => {
    access.value = { enabled: true, user };
    loggedInAs.value = user;
  });
}

export function logIn(user: string, password: string): void {
  logInWith(basicAuthorization(user, password), user);
}

export function isLoggedInByPassword(): boolean {
  return header?.startsWith('Basic ') === true;
}

/** What the page stores in an entry of the browser's history. */
type EntryState = { readonly login?: number; readonly whyEnded?: string | null } | null;

/**
 * Ends the login. Loading the page again is the only sure way to forget all that the user has read or typed. That takes
 * for ever if the server hangs, so the page is also blanked at once.
 */
export function endLogin(whyEnded: string | null): void {
  if (hasLoginEnded.peek()) return;
  header = null;
  hasLoginEnded.value = true;
  clearEntry({ whyEnded });
  location.reload();
}

/** Why the login ended before this load of the page; null if the user has ended it, or if there was none. */
export function takeWhyEnded(): string | null {
  const why = (history.state as EntryState)?.whyEnded ?? null;
  if (why !== null) history.replaceState(null, '');
  return why;
}

/**
 * Keeps the names of keys in the URL from outlasting a login. A page cannot delete entries of the browser's history. So
 * it marks those that are visited during a login, and clears them if Back or a reload returns to them later.
 */
export function guardHistoryEntry(): void {
  const login = performance.timeOrigin;
  if (((history.state as EntryState)?.login ?? login) !== login) clearEntry(null);
  if (header !== null) history.replaceState({ login } satisfies EntryState, '');
}

function clearEntry(state: EntryState): void {
  history.replaceState(state, '', hrefOf(parseRoute(location.hash).path));
}
