import { expect, it } from 'vitest';

import { neighboursIn } from './topologies.ts';

it.each([
  ['grid', 'bd ace b ae bd'],
  ['line', 'b ac bd ce d'],
  ['total', 'bcde acde abde abce abcd'],
  ['tree', 'bc ade a b b'],
  ['tree3', 'bcd ae a a b'],
  ['tree4', 'bcde a a a a'],
] as const)('neighboursIn arranges five nodes in the topology %s', (topology, neighbours) => {
  const found = Object.values(neighboursIn(topology, ['a', 'b', 'c', 'd', 'e']));
  expect(found.map((nodes) => nodes.join('')).join(' ')).toBe(neighbours);
});
