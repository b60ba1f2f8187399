// Fillers are the faults that use up the time that is left after all goals and all kinds of faults have been planned.
import type { Random } from '../../../util/random.ts';
import type { Fault } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import type { UnscheduledFault } from './windows.ts';

/** The random rounds of a run. */
export interface Rounds {
  readonly fault: Fault;
  /** The names of the faults that are repeated between the rounds, because the rounds cannot replace them. */
  readonly repeats: readonly string[];
}

/**
 * Yields an endless series of random rounds, alternating with the faults that rounds cannot replace. A run without
 * rounds repeats all its faults instead.
 */
export function* fillers(
  faults: readonly Fault[],
  { rounds }: { readonly rounds?: Rounds | undefined },
  random: Random,
): Generator<UnscheduledFault> {
  const repeated = faults.filter(({ name }) => rounds?.repeats.includes(name) ?? true);
  if (rounds === undefined && repeated.length === 0) return;
  for (;;)
    for (const other of repeated.length > 0 ? shuffle(repeated, random) : [undefined])
      for (const fault of [rounds?.fault, other])
        if (fault !== undefined) yield { fault, extraMs: fault.extraMs ?? 0, isFiller: true };
}
