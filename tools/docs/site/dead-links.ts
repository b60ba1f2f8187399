import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Folders whose pages other programs generate. Links into them are checked, and links within them are not. */
const GENERATED = /^(?:api|report)\//;
const ORIGIN = 'https://site.invalid';

/**
 * Returns `PAGE: LINK` for each link or image of the built site whose file or anchor is missing. VitePress itself
 * checks neither anchors nor the links in its menus. `base` is the path under which the site is served.
 */
export function deadLinks(site: string, base: string): string[] {
  const texts = new Map<string, string>();
  const read = (file: string): string => {
    const text = texts.get(file) ?? readFileSync(join(site, file), 'utf8');
    texts.set(file, text);
    return text;
  };
  const isAlive = ({ origin, pathname, hash }: URL): boolean => {
    if (origin !== ORIGIN) return true;
    const file = decodeURI(pathname.replace(/\/$/, '/index.html')).slice(base.length);
    if (!pathname.startsWith(base) || !existsSync(join(site, file))) return false;
    return hash === '' || read(file).includes(` id="${decodeURIComponent(hash.slice(1))}"`);
  };
  return readdirSync(site, { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => file.endsWith('.html') && !GENERATED.test(file))
    .flatMap((page) =>
      [...read(page).matchAll(/<(?:a|img)\b[^>]* (?:href|src)="([^"]*)"/g)]
        .map(([, link = '']) => link)
        .filter((link) => !isAlive(new URL(link, `${ORIGIN}${base}${page}`)))
        .map((link) => `${page}: ${link}`),
    );
}
