/** The first tier runs one case out of this many. */
const QUICK_EVERY = 5;

let isSecondTier = false;

/** The only call in a `*.sweep.test.ts` file. It runs the tests of the file that `load` imports at their full size. */
export async function fullSweep(load: () => Promise<unknown>): Promise<void> {
  isSecondTier = true;
  await load();
}

/**
 * Whether the tests run in a {@link fullSweep}. A file uses this to reserve additional scenarios for the nightly run.
 */
export function isFullSweep(): boolean {
  return isSecondTier;
}

/**
 * Scales a number of seeds, or a minimum that those seeds must reach in total. Returns `count` in a {@link fullSweep},
 * and otherwise a fifth of it.
 */
export function share(count: number): number {
  return isSecondTier ? count : Math.floor(count / QUICK_EVERY);
}

/**
 * Divides independent cases between the tiers. Every fifth case runs in the first tier, and the other cases run in the
 * {@link fullSweep}.
 */
export function shareOf<Case>(cases: readonly Case[]): Case[] {
  return cases.filter((_, position) => (position % QUICK_EVERY === 0) !== isSecondTier);
}

/** The step between the cases that are tried: 1 in a {@link fullSweep}, and otherwise 5. */
export function sweepStep(): number {
  return isSecondTier ? 1 : QUICK_EVERY;
}
