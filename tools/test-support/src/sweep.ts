/** The first tier runs one case out of this many. */
const QUICK_EVERY = 5;

let isSecondTier = false;

/** What a `*.sweep.test.ts` consists of: runs the tests of the file that `load` imports at their full size. */
export async function fullSweep(load: () => Promise<unknown>): Promise<void> {
  isSecondTier = true;
  await load();
}

/** Whether the tests run in a {@link fullSweep}. A file uses this to keep its further scenarios for the nightly run. */
export function isFullSweep(): boolean {
  return isSecondTier;
}

/** A number of seeds, or a bound on what they must reach in sum: all of it in a {@link fullSweep}, otherwise a fifth. */
export function share(count: number): number {
  return isSecondTier ? count : Math.floor(count / QUICK_EVERY);
}

/** Deals out cases that are independent of each other: every fifth to the first tier, the others to the {@link fullSweep}. */
export function shareOf<Case>(cases: readonly Case[]): Case[] {
  return cases.filter((_, position) => (position % QUICK_EVERY === 0) !== isSecondTier);
}

/** One case in how many is tried: every case in a {@link fullSweep}, otherwise every fifth. */
export function sweepStep(): number {
  return isSecondTier ? 1 : QUICK_EVERY;
}
