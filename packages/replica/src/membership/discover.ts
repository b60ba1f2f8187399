import { within } from '../util/deadline.ts';
import type { MembershipOptions } from './types.ts';

/** The addresses to which the DNS name resolves now. Empty if discovery is off, or if the lookup fails or hangs. */
export async function discover({
  mode,
  clock,
  timeouts,
}: Pick<MembershipOptions, 'mode' | 'clock' | 'timeouts'>): Promise<readonly string[]> {
  if (mode.kind !== 'expected') return [];
  const found = mode.find().catch(() => []);
  return (await within(clock, timeouts.changeMs, found)) ? await found : [];
}
