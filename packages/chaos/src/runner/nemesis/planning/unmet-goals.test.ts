import { expect, it } from 'vitest';

import type { Effect } from '../../history/effects.ts';
import { faultOf, recordedView } from '../../view/view-of.test.support.ts';
import { describeUnmet, findUnmetGoals } from './unmet-goals.ts';

function untested(...faults: readonly (readonly [Effect, string, number])[]): string[] {
  const { view, at } = recordedView({ nodes: ['n1', 'n2', 'n3', 'app'], spared: ['app'] });
  for (const [effect, node, from] of faults) {
    at(from).note({ kind: 'leader', node: from < 20 ? 'n1' : 'n2', description: '' });
    const fault = faultOf({ id: `f${from}`, effects: [effect], nodes: [node] });
    at(from).startFault(fault);
    at(from + 1).stopFault(fault);
  }
  return describeUnmet(view);
}

it('describeUnmet does not report goals that cannot apply to a single node with fixed membership', () => {
  const { view } = recordedView({ nodes: ['n1'], hasFixedMembers: true });
  expect(describeUnmet(view).join()).not.toMatch(/isolation|link|members/);
});

it('describeUnmet names the nodes that a class of fault missed, and the classes that were not tried', () => {
  expect(untested(['stops', 'n2', 10], ['pauses', 'n1', 15], ['stops', 'n1', 30])).toEqual([
    'the run did not test a kill on the leader, all nodes at once, n3 or a majority',
    'not tried: isolation, power loss, rolling restart, clock fault, quick sequence, graceful stop, change of members, slow or lossy link, disk fault, pause of an isolated node, election by a bare majority, slow election, restart with a wrong clock',
  ]);
});

it('a pause of any node counts as a pause of the leader if no leader is known', () => {
  const { view, at } = recordedView({ nodes: ['n1', 'n2', 'n3'], leadership: 'none' });
  at(1).startFault(faultOf({ effects: ['pauses'], nodes: ['n3'] }));
  at(2).stopFault(faultOf({ effects: ['pauses'], nodes: ['n3'] }));
  expect(findUnmetGoals(view).map(({ what }) => what)).not.toContain('pause');
});

it('a fault counts as hitting the leader only if its node was the leader when the fault began', () => {
  expect(untested(['stops', 'n3', 5], ['stops', 'n1', 10])[0]).toBe(
    'the run did not test a kill on all nodes at once, n2 or a majority',
  );
});

it('the steps of a sequence count towards the goals for the nodes that they hit', () => {
  const nodes = ['n1', 'n2', 'n3'];
  const { view, at } = recordedView({ nodes });
  const fault = faultOf({ effects: ['cuts-links', 'restarts', 'interrupts-recovery'], nodes });
  const whole = { nodes, stopped: [], paused: [], cut: [] };
  const cut = ['n1', 'n3'].flatMap((other) => [['n2', other] as const, [other, 'n2'] as const]);
  at(1).startFault(fault);
  at(2).note({ kind: 'topology', description: '', topology: { ...whole, cut } });
  at(18).note({ kind: 'topology', description: '', topology: { ...whole, stopped: ['n3'] } });
  at(19).note({ kind: 'topology', description: '', topology: whole });
  at(20).stopFault(fault);
  expect(describeUnmet(view).slice(0, 2)).toEqual([
    'the run did not test an isolation on the leader, n1 or n3',
    'the run did not test a kill on the leader, all nodes at once, n1, n2 or a majority',
  ]);
});
