import { createHash } from 'node:crypto';

import { RULES, type Mutant, type Rule } from './mutant.ts';

export interface Choice {
  readonly seed: number;
  /** The number of mutants to choose. */
  readonly count: number;
  /** The index of the first rule. If `count` does not divide evenly, the first rules get one more. */
  readonly firstRule: number;
  /** Called for each drawn mutant; a rejected one is replaced by another. */
  readonly accepts: (mutant: Mutant) => boolean;
}

/**
 * Draws mutants, equally many per rule and at most one per function. The order depends on the hash of each
 * mutant's id, so most of the choice stays the same as the code changes.
 */
export function chooseMutants(mutants: readonly Mutant[], choice: Choice): readonly Mutant[] {
  const { seed, count, firstRule, accepts } = choice;
  const waiting = new Map(RULES.map((rule) => [rule, shuffle(mutants, rule, seed)]));
  const locations = new Set<string>();
  const chosen: Mutant[] = [];
  for (let turn = firstRule; chosen.length < count && waiting.size > 0; turn++) {
    const rule = RULES[turn % RULES.length] as Rule;
    const next = draw(waiting.get(rule) ?? [], locations, accepts);
    if (next === null) waiting.delete(rule);
    else chosen.push(next);
  }
  return chosen;
}

function draw(waiting: Mutant[], locations: Set<string>, accepts: Choice['accepts']): Mutant | null {
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const place = `${next.file} ${next.place}`;
    if (locations.has(place) || !accepts(next)) continue;
    locations.add(place);
    return next;
  }
  return null;
}

function shuffle(mutants: readonly Mutant[], rule: Rule, seed: number): Mutant[] {
  return mutants
    .filter((mutant) => mutant.rule === rule)
    .map((mutant) => ({ mutant, rank: createHash('sha256').update(`${seed} ${mutant.id}`).digest('hex') }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ mutant }) => mutant);
}
