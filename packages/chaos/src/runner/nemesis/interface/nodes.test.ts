import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { pollRoles } from '../../environment/role-poller.ts';
import { LEADER, one, play } from '../testing/play.test.support.ts';
import { ScriptedEnvironment } from '../testing/scripted-environment.test.support.ts';
import { chooseNode } from './nodes.ts';

useVirtualTime();

it.each(['kill', 'partition-leader'] as const)(
  '%s hits the newer of two leaders, even if they report no terms',
  async (kind) => {
    const environment = new ScriptedEnvironment();
    const leaders = ['n4'];
    environment.system = {
      ...environment.system,
      status: async (url) => ({
        node: '',
        role: leaders.includes(url.slice(-2)) ? 'leader' : 'member',
        term: 0,
      }),
    };
    await pollRoles(environment);
    leaders.push('n1');
    const plan = one({ kind, target: LEADER });
    const { lines } = await play(environment, plan);
    expect(lines[0]?.value).toMatchObject({ kind, nodes: ['n1'] });
  },
);

it('chooseNode falls back to a node that could lead if there is no leader to target', async () => {
  const environment = new ScriptedEnvironment();
  environment.leader = undefined;
  environment.nodes = environment.nodes.map((node, at) => ({ ...node, role: at < 2 ? 'data' : 'sentinel' }));
  environment.system = { ...environment.system, rolesWithoutStatus: ['sentinel'] };
  expect((await chooseNode(environment, { prefer: 'leader', draw: 0.9 })).node).toBe('n2');
  expect((await chooseNode(environment, { prefer: 'anybody', draw: 0.9 })).node).toBe('n5');
});
