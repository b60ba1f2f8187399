import { computed, type ReadonlySignal } from '@preact/signals';

import { hrefOf, navigate, route, type Route } from '../router.ts';
import { encode, type Bytes } from './bytes.ts';
import { keyText, readKeyText } from './escapes.ts';
import type { ListRequest } from './listing.ts';

/** The parameters in a URL of the Keys view. */
export interface KeysRoute extends ListRequest {
  /** The open key. */
  readonly key: Bytes | null;
  /** The revision at which the key is shown, or null for the current revision. */
  readonly revision: number | null;
  /** Whether the form for a new key is open. */
  readonly isNew: boolean;
}

export const FIRST_PAGE = { from: '', before: null } as const;
export const NO_KEY = { key: null, revision: null, isNew: false } as const;

export function folderOf(key: Bytes | null): Bytes {
  return key?.slice(0, key.lastIndexOf('/') + 1) ?? '';
}

/** The key that a parameter of a URL names. */
export function bytesOf(text: string | undefined): Bytes | null {
  if (text === undefined) return null;
  try {
    return readKeyText(text);
  } catch {
    // In a URL that was written by hand, a quotation mark may be meant literally.
    return encode(text);
  }
}

export const keysRoute: ReadonlySignal<KeysRoute> = computed(() => {
  const { params } = route.value;
  const key = bytesOf(params['key']);
  return {
    prefix: bytesOf(params['prefix']) ?? folderOf(key),
    isFlat: params['flat'] !== undefined,
    from: bytesOf(params['from']) ?? '',
    before: bytesOf(params['before']),
    key,
    revision: /^[1-9]\d{0,14}$/.test(params['revision'] ?? '') ? Number(params['revision']) : null,
    isNew: params['new'] !== undefined,
  };
});

function paramsOf(change: Partial<KeysRoute>): Route['params'] {
  const { prefix, isFlat, from, before, key, revision, isNew } = { ...keysRoute.value, ...change };
  return {
    prefix: prefix === folderOf(key) ? undefined : keyText(prefix),
    flat: isFlat ? '1' : undefined,
    from: from === '' ? undefined : keyText(from),
    before: before === null ? undefined : keyText(before),
    key: key === null ? undefined : keyText(key),
    revision: revision?.toString(),
    new: isNew ? '1' : undefined,
  };
}

/** The `href` of the current route, with the given parameters changed. */
export function hrefWith(change: Partial<KeysRoute>): string {
  return hrefOf('keys', paramsOf(change));
}

export function goTo(change: Partial<KeysRoute>, { replace = false } = {}): void {
  navigate('keys', paramsOf(change), { replace });
}

/** The `href` of a key, for other views. */
export function keyHref(key: Bytes): string {
  return hrefOf('keys', { key: keyText(key) });
}
