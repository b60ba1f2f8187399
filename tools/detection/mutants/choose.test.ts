import { describe, expect, it } from 'vitest';

import { chooseMutants, type Choice } from './choose.ts';
import { RULES, type Mutant, type Rule } from './mutant.ts';

/** Three functions for each rule, with two mutants each. */
const MUTANTS: readonly Mutant[] = RULES.flatMap((rule) =>
  [0, 0, 1, 1, 2, 2].map((place, position) => make(rule, `${rule}-${place}`, position)),
);

function make(rule: Rule, place: string, position: number): Mutant {
  const id = `core/raft/a:${rule}:${position}`;
  const change = { rule, place, start: 0, end: 1, text: '', what: '' };
  return { ...change, id, package: 'core', file: 'core/src/raft/a.ts', line: 1 };
}

const choose = (count: number, choice: Partial<Choice> = {}, from = MUTANTS): readonly Mutant[] =>
  chooseMutants(from, { seed: 1, count, firstRule: 0, accepts: () => true, ...choice });

describe('the choice of mutants', () => {
  it('takes as many by each rule, beginning with the first', () => {
    expect(choose(6).map(({ rule }) => rule)).toEqual([...RULES, 'condition', 'bound']);
    expect(choose(2, { firstRule: 2 }).map(({ rule }) => rule)).toEqual(['order', 'forgotten']);
  });

  it('takes one in each function, and ends when there are no more', () => {
    const chosen = choose(100);
    expect(chosen).toHaveLength(12);
    expect(new Set(chosen.map(({ place }) => place)).size).toBe(12);
  });

  it('depends on the seed alone', () => {
    expect(choose(8)).toEqual(choose(8, {}, [...MUTANTS].reverse()));
    expect(choose(8)).not.toEqual(choose(8, { seed: 2 }));
  });

  it('stays the same when others come or go', () => {
    const chosen = choose(4);
    const fewer = MUTANTS.filter((mutant) => chosen.includes(mutant) || mutant.id.endsWith('0'));
    expect(choose(4, {}, fewer)).toEqual(chosen);
  });

  it('replaces a rejected mutant by another', () => {
    const refused = choose(4)[0];
    const chosen = choose(4, { accepts: (mutant) => mutant !== refused });
    expect(chosen).toHaveLength(4);
    expect(chosen).not.toContain(refused);
  });
});
