import { posix } from 'node:path';

import { fileAddress } from '../../release/address/repository-address.ts';

/** The anchor that GitHub gives a heading. The site uses the same anchors, so that a link works in both places. */
export function slugOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/**
 * The target of `link` on the site. `page` is relative to `docs/`. A link that leaves `docs/` points to the repository
 * instead, or is `null` if the repository has no address.
 */
export function linkOnSite(page: string, link: string, repository: string | null): string | null {
  if (/^(?:[a-z]+:|#)/.test(link)) return link;
  const target = posix.join('docs', posix.dirname(page), link);
  if (!target.startsWith('docs/')) return repository === null ? null : fileAddress(repository, target);
  return target.slice('docs'.length).replace(/^\/README\.md/, '/index.md');
}
