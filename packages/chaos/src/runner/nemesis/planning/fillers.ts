// Fillers are the faults that use up the time that is left after all goals and all kinds of faults have been planned.
import type { Random } from '../../../util/random.ts';
import { ROUND_MS } from '../faults/random/draw-round.ts';
import type { Fault } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import type { UnscheduledFault } from './windows.ts';

/** The random rounds of a run. */
export interface Rounds {
  readonly fault: Fault;
  /** The names of the faults that are repeated between the rounds, because the rounds cannot replace them. */
  readonly repeats: readonly string[];
}

/** About the time that a single fault takes, with the recovery from it. */
const SINGLE_FAULT_MS = 5000;

/**
 * Yields an endless series of random rounds and of the faults that rounds cannot replace, so that each gets about half of
 * the time. A run without rounds repeats all its faults instead.
 */
export function* fillers(
  faults: readonly Fault[],
  { rounds }: { readonly rounds?: Rounds | undefined },
  random: Random,
): Generator<UnscheduledFault> {
  const asFiller = (fault: Fault): UnscheduledFault => ({
    fault,
    extraMs: fault.extraMs ?? 0,
    isFiller: true,
  });
  const repeated = faults.filter(({ name }) => rounds?.repeats.includes(name) ?? true);
  if (rounds === undefined && repeated.length === 0) return;
  let next: Fault[] = [];
  for (;;) {
    if (rounds !== undefined) yield asFiller(rounds.fault);
    for (let spentMs = 0; repeated.length > 0 && spentMs < ROUND_MS;) {
      if (next.length === 0) next = shuffle(repeated, random);
      const fault = next.shift() as Fault;
      spentMs += SINGLE_FAULT_MS + (fault.extraMs ?? 0);
      yield asFiller(fault);
    }
  }
}
