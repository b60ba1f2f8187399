import type { RaftNode } from '@seaworthy/core';

import type { MemberOptions, OpenStorage } from './member-options.ts';
import { Scrubber } from './scrubber.ts';

/** Starts periodic scrubbing. A new snapshot replaces a damaged log or snapshot. */
export function startScrubber(
  { clock, scrubEveryMs: everyMs, onWarning }: MemberOptions,
  node: Pick<RaftNode<unknown>, 'takeSnapshot'>,
  storage: OpenStorage,
  onDamage: () => void,
): Scrubber | null {
  const scrub = storage.scrub?.bind(storage);
  if (scrub === undefined || everyMs === 0) return null;
  const warn = (code: string, error: unknown): void =>
    onWarning({ component: 'storage', code, message: String(error), error });
  return new Scrubber({
    clock,
    everyMs,
    scrub,
    onDamage: (error) => {
      warn('damage_found', error);
      onDamage();
    },
    renew: async () => void (await node.takeSnapshot()),
    onFailure: (error) => warn('scrub_failed', error),
  });
}
