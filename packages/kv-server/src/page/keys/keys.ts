import { requestJson } from '../api.ts';

/** A key as the HTTP API returns it. */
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
/** The character after `/`: a range that starts with it skips a folder's keys. */
const BEHIND_SLASH = '0';

/** The URL path of a key, percent-encoded. */
export function pathOf({ key, keyEncoding }: Pick<Item, 'key' | 'keyEncoding'>): string {
  if (keyEncoding !== 'base64') return `v1/kv/${encodeURIComponent(key)}`;
  const bytes = Array.from(atob(key), (character) => character.charCodeAt(0));
  return `v1/kv/${bytes.map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('')}`;
}

/** The query string that selects all keys with a prefix. */
export function rangeOf(prefix: string): string {
  return prefix === '' ? 'from=%00' : `prefix=${encodeURIComponent(prefix)}`;
}

/** Lists a folder's direct children and skips deeper keys. */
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

/** The previous version of a key; null if there is none or it was compacted. */
export async function readBefore(item: Item): Promise<Item | null> {
  if (item.version <= 1) return null;
  const found = await requestJson<Item>(`${pathOf(item)}?revision=${item.modRevision - 1}`).catch(() => null);
  return found === null ? null : { ...found, key: item.key };
}
