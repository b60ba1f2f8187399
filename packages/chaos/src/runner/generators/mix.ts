import type { Random } from '../../util/random.ts';

export interface Choice<T> {
  readonly weight: number;
  readonly choice: T;
}

/** Picks one of the choices at random, in proportion to its weight. */
export function mix<T>(choices: readonly Choice<T>[], random: Random): T {
  let rest = random.fraction() * choices.reduce((sum, { weight }) => sum + weight, 0);
  for (const { weight, choice } of choices) {
    rest -= weight;
    if (rest < 0) return choice;
  }
  return (choices.at(-1) as Choice<T>).choice;
}
