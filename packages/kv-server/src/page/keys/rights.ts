import { computed, effect, signal, untracked, type ReadonlySignal } from '@preact/signals';

import { EVERY_KEY, identity, refreshIdentity } from '../access/identity.ts';
import { covers, intervalOfKey, type Interval, type Right } from '../access/permissions.ts';
import { loggedInAs } from '../credentials.ts';
import { outage } from '../poller.ts';
import { shown } from '../state.ts';
import type { Bytes } from './bytes.ts';
import { isStale } from './poll-keys.ts';

/** How long the first read waits for the user's rights. */
const RIGHTS_MS = 3_000;

/** A page that has never had the feed, as behind some proxies, can still write. */
const isServerLost = computed(() => outage.value === 'lost' && shown.value.recording.latest !== null);

/**
 * Reads the user's rights now, and again after a refusal or when a lost majority returns. The returned signal changes
 * whenever the user's read permissions change. It is null while reads should still wait for the rights.
 */
export function followRights(
  isRefused: ReadonlySignal<boolean>,
  end: AbortSignal,
): ReadonlySignal<string | null> {
  const hasWaited = signal(identity.value?.user === loggedInAs.value);
  const proceed = (): void => void (hasWaited.value = true);
  const timer = window.setTimeout(proceed, RIGHTS_MS);
  const stop = effect(() => {
    void isRefused.value;
    // The roles of a user cannot be read without a majority.
    if (isStale.value && loggedInAs.value !== null) proceed();
    else untracked(() => refreshIdentity(end)).then(proceed, proceed);
  });
  end.addEventListener('abort', () => {
    window.clearTimeout(timer);
    stop();
  });
  return computed(() => (hasWaited.value ? JSON.stringify(allowed('read')) : null));
}

/**
 * The ranges of keys on which the user has a right. While the rights are unknown, all keys are assumed to be allowed,
 * and the server decides.
 */
export function allowed(right: Right): readonly Interval[] {
  return identity.value?.[right] ?? [EVERY_KEY];
}

export function may(right: Right, key: Bytes): boolean {
  return covers(allowed(right), intervalOfKey(key));
}

/** Why `key` cannot be written now, or null if it can. Without `key`, checks whether any key at all can be written. */
export function whyNoWrites(key?: Bytes): string | null {
  if (isServerLost.value) return 'The server does not answer';
  if (isStale.value) return 'Writing needs a majority of the nodes';
  if (key === undefined) return allowed('write').length > 0 ? null : 'Your roles do not let you write keys';
  return may('write', key) ? null : 'Your roles do not let you write this key';
}
