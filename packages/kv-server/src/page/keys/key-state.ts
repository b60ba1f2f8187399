import { batch, signal } from '@preact/signals';

import { requestJson } from '../api.ts';
import type { Bytes } from './bytes.ts';
import { isEditing } from './editor-state.ts';
import { failureOf, isStale, pollKeys, type Failure } from './poll-keys.ts';
import { may } from './rights.ts';
import { Reader, type Item } from './store.ts';

/** The key that the user has opened, and what has been read about it so far. */
export interface OpenKey {
  readonly key: Bytes;
  /** The newest version that was read; null if the key did not exist. */
  readonly newest: Item | null;
  /** Whether the key has changed since `newest` was read. */
  readonly isOutdated: boolean;
  /** The revision of the last version that was seen, which can still be read after a deletion. */
  readonly lastRevision: number | null;
}

/** A value that is larger than this is not reloaded automatically, but only when the user asks for it. */
const MAX_FOLLOWED_BYTES = 65_536;

export const openKey = signal<OpenKey | null>(null);
export const keyFailure = signal<Failure | null>(null);
export const leaseLeftMs = signal<number | null>(null);
/** The key at the revision of the route; undefined while it is being read, null if it did not exist then. */
export const pastItem = signal<Item | null | undefined>(undefined);
export const pastFailure = signal<Failure | null>(null);

function show(key: Bytes, newest: Item | null): void {
  const lastRevision = newest?.modRevision ?? openKey.value?.lastRevision ?? null;
  openKey.value = { key, newest, isOutdated: false, lastRevision };
}

/** Whether showing a new value would replace something that the user is working with. */
function isInUse({ key, newest }: OpenKey): boolean {
  const isSelecting = document.getSelection()?.isCollapsed === false;
  const isLarge = (newest?.value.length ?? 0) > MAX_FOLLOWED_BYTES;
  return isEditing(key) || pastItem.value !== undefined || isSelecting || isLarge;
}

/** Keeps {@link openKey} up to date until `end`. */
export function followKey(key: Bytes | null, end: AbortSignal): void {
  batch(() => {
    openKey.value = null;
    keyFailure.value = null;
    leaseLeftMs.value = null;
  });
  if (key === null || !may('read', key)) return;
  void pollKeys(
    {
      probe: (reader) => reader.key(key, { keysOnly: true }),
      update: async (reader, now) => {
        const open = openKey.value;
        if (open === null || now?.modRevision !== open.newest?.modRevision) {
          if (open !== null && isInUse(open)) openKey.value = { ...open, isOutdated: true };
          else await read(reader, key, open);
        }
        keyFailure.value = null;
        const lease = reader.isLocal ? 0 : (now?.lease ?? 0);
        const leftMs = lease === 0 ? null : await leftOf(lease, end);
        if (!end.aborted) leaseLeftMs.value = leftMs;
      },
      fail: (failure) => (keyFailure.value = failure),
    },
    end,
  );
}

/** Reads the key's newest version and replaces `open` with it, unless something newer has been shown meanwhile. */
async function read(reader: Reader, key: Bytes, open: OpenKey | null): Promise<void> {
  const newest = await reader.key(key);
  if (openKey.value?.key === open?.key && openKey.value?.newest === open?.newest) show(key, newest);
}

async function leftOf(lease: number, end: AbortSignal): Promise<number | null> {
  // The lease may just have expired.
  const shown = await requestJson<{ readonly leftMs: number }>(`v1/leases/${lease}`, { signal: end }).catch(
    () => null,
  );
  return shown?.leftMs ?? null;
}

/** Reads the open key again, even if the user is working with it. */
export async function showNewest(): Promise<void> {
  const open = openKey.value;
  if (open === null) return;
  try {
    await read(new Reader(null, isStale.value), open.key, open);
  } catch (error) {
    keyFailure.value = failureOf(error);
  }
}

/** Sets {@link pastItem}. */
export function readPast(key: Bytes | null, revision: number | null, end: AbortSignal): void {
  pastFailure.value = null;
  // Keep showing the previous version until the requested version has been read, so that the buttons keep the focus.
  if (revision === null || pastItem.value?.key !== key) pastItem.value = undefined;
  if (key === null || revision === null || !may('read', key)) return;
  new Reader(end, isStale.value).key(key, { revision }).then(
    (item) => (pastItem.value = item),
    (error: unknown) => {
      if (!end.aborted) pastFailure.value = failureOf(error);
    },
  );
}
