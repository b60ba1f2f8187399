import { posix } from 'node:path';

export const REPOSITORY = 'https://github.com/seaworthy-kv/seaworthy';

/** The anchor that GitHub gives a heading, so that one link serves the repository and the site. */
export function slugOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/** Where `link` leads on the site. `page` is relative to `docs/`; a link out of that folder goes to the repository. */
export function linkOnSite(page: string, link: string): string {
  if (/^(?:[a-z]+:|#)/.test(link)) return link;
  const target = posix.join('docs', posix.dirname(page), link);
  if (!target.startsWith('docs/')) return `${REPOSITORY}/blob/main/${target}`;
  return target.slice('docs'.length).replace(/^\/README\.md/, '/index.md');
}
