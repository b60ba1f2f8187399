import { posix } from 'node:path';

import { fileAddress } from '../../release/address/repository-address.ts';

/** The anchor that GitHub gives a heading, so that one link serves the repository and the site. */
export function slugOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/**
 * Where `link` leads on the site. `page` is relative to `docs/`. A link out of that folder goes to the repository, and is
 * `null` if the repository has no address.
 */
export function linkOnSite(page: string, link: string, repository: string | null): string | null {
  if (/^(?:[a-z]+:|#)/.test(link)) return link;
  const target = posix.join('docs', posix.dirname(page), link);
  if (!target.startsWith('docs/')) return repository === null ? null : fileAddress(repository, target);
  return target.slice('docs'.length).replace(/^\/README\.md/, '/index.md');
}
