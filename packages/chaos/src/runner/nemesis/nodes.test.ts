import { expect, it } from 'vitest';

import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import { chooseNode } from './nodes.ts';
import { LEADER, one, play } from './play.test.support.ts';
import { ScriptedEnvironment } from './scripted-environment.test.support.ts';

useVirtualTime();

it.each(['kill', 'partition-leader'] as const)(
  'aims %s at the later of two leaders without terms',
  async (kind) => {
    const environment = new ScriptedEnvironment();
    environment.system = {
      ...environment.system,
      status: async (url) => ({ node: '', role: /n[14]$/.test(url) ? 'leader' : 'member', term: 0 }),
    };
    const plan = one({ kind, target: LEADER });
    const { lines } = await play(environment, plan, undefined, undefined, undefined, { leader: () => 'n4' });
    expect(lines[0]?.value).toMatchObject({ kind, nodes: ['n4'] });
  },
);

it('chooses a role that can lead while no node does', async () => {
  const environment = new ScriptedEnvironment();
  environment.leader = undefined;
  environment.nodes = environment.nodes.map((node, at) => ({ ...node, role: at < 2 ? 'data' : 'sentinel' }));
  environment.system = { ...environment.system, rolesWithoutStatus: ['sentinel'] };
  expect((await chooseNode(environment, { prefer: 'leader', draw: 0.9 })).node).toBe('n2');
  expect((await chooseNode(environment, { prefer: 'anybody', draw: 0.9 })).node).toBe('n5');
});
