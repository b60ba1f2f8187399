import { describe, expect, it } from 'vitest';

import { judgeStop } from './judge-stop.ts';

const STATES = ['ready', 'waiting', 'stopping', 'silent'] as const;
type State = (typeof STATES)[number];

/** Every assignment of states to `size` voters. */
function clustersOf(size: number): State[][] {
  return size === 0 ? [[]] : clustersOf(size - 1).flatMap((rest) => STATES.map((state) => [...rest, state]));
}

/** The verdicts of the stopping voters, if all of them decide at the same moment. */
function verdictsIn(states: readonly State[]): string[] {
  const voters = states.map((_, at) => `n${at}`);
  const responding = new Map(
    states.flatMap((state, at) => (state === 'silent' ? [] : [[`n${at}`, state] as const])),
  );
  return voters.filter((_, at) => states[at] === 'stopping').map((id) => judgeStop(id, voters, responding));
}

const count = <Item>(items: readonly Item[], wanted: Item): number =>
  items.filter((it) => it === wanted).length;

describe.each([3, 4, 5])('when voters stop in a cluster of %i', (size) => {
  const majority = Math.floor(size / 2) + 1;

  it('a working majority is never lost, as long as some voter is not stopping', () => {
    const broken = clustersOf(size).filter((states) => {
      const [ready, stopping] = [count(states, 'ready'), count(states, 'stopping')];
      return (
        ready > 0 && ready + stopping >= majority && ready + count(verdictsIn(states), 'needed') < majority
      );
    });
    expect(broken).toEqual([]);
  });

  it('the voters do not all wait for each other if none of them has failed', () => {
    const stuck = clustersOf(size).filter((states) => {
      const isWhole = states.every((state) => state === 'ready' || state === 'stopping');
      return isWhole && states.includes('stopping') && verdictsIn(states).every((it) => it === 'needed');
    });
    expect(stuck).toEqual([]);
  });
});

describe('the verdicts on stopping voters', () => {
  it.each<[State[], string[]]>([
    [['stopping'], ['harmless']],
    [['ready', 'stopping'], ['harmless']],
    [['silent', 'ready', 'stopping'], ['needed']],
    [['waiting', 'ready', 'stopping'], ['needed']],
    [['silent', 'silent', 'stopping'], ['no-majority']],
    [
      ['stopping', 'stopping', 'stopping'],
      ['all-stopping', 'all-stopping', 'harmless'],
    ],
  ])('for the states %j are %j', (states, verdicts) => {
    expect(verdictsIn(states)).toEqual(verdicts);
  });
});
