import { formatDuration } from '../../../util/temporal.ts';
import { displayText } from '../../history/display-text.ts';
import type { FaultWindow } from '../../view/fault-windows.ts';
import type { Period } from '../../view/outages.ts';
import type { RunView } from '../../view/run-view.ts';
import { byHarshness } from '../harshness.ts';
import { onlyPrepares } from '../survival.ts';

/** A long series of faults without a write between them would otherwise fill the screen. */
const NAMED_EARLIER = 2;

/**
 * The length of an outage and its faults, such as `8 s (starting at 12 s) with n1 killed`. A fault that has ended is
 * named too if the system has accepted no write since, or if it overlapped a fault that is still active. The outage
 * would otherwise be put down to whichever fault lasted longest.
 */
export function describeOutage(view: RunView, { from, to, faults: ids, writtenAt }: Period): string {
  const faults = view.faults.all.filter(({ status }) => status !== 'skipped');
  const active = faults.filter(({ id }) => ids.includes(id));
  const since = Math.min(writtenAt, ...active.map((fault) => fault.from));
  const earlier = faults.filter(
    (fault) => !active.includes(fault) && fault.from <= from && (fault.to ?? Infinity) > since,
  );
  const name = (word: string, some: readonly FaultWindow[], most: number): string[] => {
    const named = some
      .filter((fault) => !onlyPrepares(view, fault))
      .sort(byHarshness)
      .map(({ description }) => displayText(description));
    return named.length === 0 ? [] : [`${word} ${[...new Set(named)].slice(0, most).join(' and ')}`];
  };
  const causes = [...name('after', earlier, NAMED_EARLIER), ...name('with', active, Infinity)];
  const length = formatDuration(view.stalls.runningMs(from, to));
  return `${length} (starting at ${formatDuration(from / 1e6)}) ${causes.join(', ') || 'while no fault was active'}`;
}
