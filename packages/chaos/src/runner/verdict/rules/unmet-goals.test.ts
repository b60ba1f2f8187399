import { expect, it } from 'vitest';

import type { Effect } from '../../history/effects.ts';
import { describeUnmet, findUnmetGoals } from './unmet-goals.ts';

const terms = [
  { node: 'n1', term: 1, from: 0, to: 9 },
  { node: 'n2', term: 2, from: 20, to: 99 },
];

function untested(...faults: readonly (readonly [Effect, string, number])[]): string[] {
  const windows = faults.map(([effect, node, from]) => ({
    id: `f${from}`,
    kind: 'mine',
    description: '',
    status: 'installed' as const,
    effects: [effect],
    nodes: [node],
    from,
    to: from + 1,
  }));
  return describeUnmet(
    findUnmetGoals(
      { nodes: ['n1', 'n2', 'n3', 'app'], spared: ['app'], leadership: 'elected' },
      windows,
      terms,
    ),
    windows,
  );
}

it('names the nodes that a class of fault missed, and the classes that were not tried', () => {
  expect(untested(['stops', 'n2', 10], ['pauses', 'n1', 15], ['stops', 'n1', 30])).toEqual([
    'no kill hit the leader, all nodes, n3, a majority',
    'not tried: isolation, power loss, rolling restart, clock fault, quick sequence, graceful stop, change of members, slow or lossy link, disk fault',
  ]);
});

it('takes the leader of the time of the fault', () => {
  expect(untested(['stops', 'n3', 5], ['stops', 'n1', 10])[0]).toBe('no kill hit all nodes, n2, a majority');
});
