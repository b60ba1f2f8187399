import { expect, it } from 'vitest';

import { killsThatSparedLeaders } from './exposure.ts';

const terms = [
  { node: 'n1', term: 1, from: 0, to: 9 },
  { node: 'n2', term: 2, from: 20, to: 99 },
];
const fault = (kind: string, node: string, from: number) => ({ kind, nodes: [node], from });

it.each([
  [[fault('kill', 'n2', 10), fault('pause', 'n1', 15), fault('kill', 'n1', 30)], ['kill']],
  [[fault('kill', 'n3', 5), fault('kill', 'n1', 10)], []],
  [[fault('kill-leader', 'n2', 30), fault('kill', 'n3', 40), fault('power-loss', 'n1', 50)], ['power loss']],
  [[fault('pause', 'n3', 5)], []],
])('of the faults %j, these never hit the leader of their time: %j', (faults, expected) => {
  expect(killsThatSparedLeaders(faults, terms)).toEqual(expected);
  expect(killsThatSparedLeaders(faults, [])).toEqual([]);
});
