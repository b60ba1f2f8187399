// The runner removes only its own tags, and never removes an image by its id. The engine deletes an image when its last
// tag is removed, so an image that the user or another run has also tagged is kept.
import { randomBytes } from 'node:crypto';

import { dockerQuietly, lines } from './docker-cli.ts';
import { hasEnded, thisOwner } from './owner.ts';

const OWNED_TAG = /(?:^|\/)seaworthy-[^/:]+:run-(\w+-\d+)-\w{8}$/;

/** A new tag that names this process as its owner. */
export function ownedTag(repository: string): string {
  return `${repository}:run-${thisOwner()}-${randomBytes(4).toString('hex')}`;
}

export async function removeLeftoverTags(): Promise<void> {
  const tags = lines(await dockerQuietly(['image', 'ls', '--format', '{{.Repository}}:{{.Tag}}']));
  const left = tags.filter((tag) => hasEnded(OWNED_TAG.exec(tag)?.[1] ?? ''));
  if (left.length > 0) await dockerQuietly(['image', 'rm', ...left]);
}
