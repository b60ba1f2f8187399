import { expect, it } from 'vitest';

import { countElections } from './timeline.ts';

const elections = (polled: readonly [string, number][], logged: readonly [string, number][] = []): number =>
  countElections(
    {
      leaders: logged.map(([node, term]) => ({ node, term })),
      highestTerm: 0,
      hasEvents: true,
      violations: [],
    },
    polled.map(([node, term], at) => ({ node, term, from: at, to: at + 1 })),
  ).elections;

it("no election is counted for a deposed leader whose status already has its successor's term", () => {
  expect(
    elections([
      ['n1', 1],
      ['n1', 2],
      ['n2', 2],
    ]),
  ).toBe(2);
  expect(elections([['n1', 2]], [['n2', 2]])).toBe(1);
});

it('an election is counted for each leader that the logs show, and for each leader of a system without terms', () => {
  expect(
    elections(
      [],
      [
        ['n1', 2],
        ['n2', 2],
      ],
    ),
  ).toBe(2);
  expect(
    elections([
      ['n1', 0],
      ['n2', 0],
    ]),
  ).toBe(2);
});
