import type { Clock } from '@seaworthy/core';

import type { StateHold } from '../machine/state-hold.ts';
import type { PauseAnnouncer } from './pause-announcer.ts';

/** A state that was captured within this time counts as small. It is then assumed to stay small for a minute. */
const QUICK_MS = 20;
const STAYS_SMALL_MS = 60_000;

/** The node's `wrapSnapshot`: announces a pause for each snapshot, unless the state was small a short while ago. */
export function announceSnapshots(
  pauses: Pick<PauseAnnouncer, 'during'>,
  hold: Pick<StateHold, 'released'>,
  clock: Clock,
): (take: () => Promise<void>) => Promise<void> {
  let smallUntil = -Infinity;
  const measured = (take: () => Promise<void>): Promise<void> => {
    const start = clock.monotonicNow();
    const taken = take();
    const isSmall = clock.monotonicNow() - start < QUICK_MS && hold.released === null;
    smallUntil = isSmall ? start + STAYS_SMALL_MS : -Infinity;
    return taken;
  };
  return (take) => (clock.monotonicNow() < smallUntil ? measured(take) : pauses.during(() => measured(take)));
}
