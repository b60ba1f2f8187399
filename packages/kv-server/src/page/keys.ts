import { requestJson } from './api.ts';

/** A key as the server tells it. */
export interface Item {
  readonly key: string;
  readonly keyEncoding?: 'base64';
  readonly value?: string;
  readonly encoding?: 'utf8' | 'base64';
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease?: number;
}

interface Page {
  readonly revision: number;
  readonly items: readonly Item[];
  readonly next: string | null;
}

/** What a folder holds: keys, and folders, whose names end with a slash. */
export interface Folder {
  readonly revision: number;
  readonly entries: readonly (Item | string)[];
  /** Whether there is more than is shown. */
  readonly isCut: boolean;
}

const MOST_ENTRIES = 300;
const PAGE_KEYS = 100;
/** The character behind the slash, where the keys behind a folder begin. */
const BEHIND_SLASH = '0';

/** The path of a key. Dots alone would mean another place in a URL. */
export function pathOf({ key, keyEncoding }: Pick<Item, 'key' | 'keyEncoding'>): string {
  if (keyEncoding !== 'base64') return `v1/kv/${encodeURIComponent(key)}`;
  const bytes = Array.from(atob(key), (character) => character.charCodeAt(0));
  return `v1/kv/${bytes.map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('')}`;
}

/** The part of a query that asks for all keys that begin so. */
export function rangeOf(prefix: string): string {
  return prefix === '' ? 'from=%00' : `prefix=${encodeURIComponent(prefix)}`;
}

/** Reads what is in a folder, and passes over all that is deeper. */
export async function readFolder(prefix: string): Promise<Folder> {
  const entries: (Item | string)[] = [];
  let from = prefix;
  let revision = 0;
  while (entries.length < MOST_ENTRIES) {
    const at = revision === 0 ? '' : `&revision=${revision}`;
    const query = `prefix=${encodeURIComponent(prefix)}&from=${encodeURIComponent(from)}`;
    const page = await requestJson<Page>(`v1/kv?${query}&keysOnly=true&limit=${PAGE_KEYS}${at}`);
    revision = page.revision;
    let deeper: string | null = null;
    for (const item of page.items) {
      const slash = item.keyEncoding === 'base64' ? -1 : item.key.indexOf('/', prefix.length);
      if (slash < 0) {
        entries.push(item);
        continue;
      }
      deeper = item.key.slice(0, slash + 1);
      entries.push(deeper);
      break;
    }
    if (deeper !== null) from = `${deeper.slice(0, -1)}${BEHIND_SLASH}`;
    else if (page.next === null) return { revision, entries, isCut: false };
    else from = `${page.items.at(-1)?.key ?? ''}\0`;
  }
  return { revision, entries, isCut: true };
}

/** A key as it was before its change at a revision; null where it did not exist, or that is forgotten. */
export async function readBefore(item: Item): Promise<Item | null> {
  if (item.version <= 1) return null;
  const found = await requestJson<Item>(`${pathOf(item)}?revision=${item.modRevision - 1}`).catch(() => null);
  return found === null ? null : { ...found, key: item.key };
}
