import type { Answer } from '@seaworthy/client/wire';

import type { KeyValueStore } from './keys/key-value-store.ts';

/**
 * The answer to a `get`. Its field `session` is reused for the key's lease id plus one. In the protocol, 0 in that
 * field means that the lease is not reported.
 */
export function readKey(store: KeyValueStore, key: Uint8Array): Answer {
  const location = store.currentLocationOf(key);
  const { revision } = store;
  if (location === null) return { succeeded: false, revision, current: null, session: 0 };
  const lease = store.leaseAt(location);
  const session = lease < Number.MAX_SAFE_INTEGER ? lease + 1 : 0;
  return { succeeded: true, revision, current: store.stateAt(location), session };
}

/** The lease of the key that {@link readKey} has found. */
export function leaseIn({ session }: Answer): number {
  return session === 0 ? Number.MAX_SAFE_INTEGER : session - 1;
}
