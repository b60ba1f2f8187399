import { configuration, nodeId, type MembershipChange } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode } from '../service/fake-node.test.support.ts';
import { Changes, type ChangesOptions } from './changes.ts';

it('removes no successor where the voter is promoted whose disk was emptied', async () => {
  const clock = new VirtualClock();
  const members = { ...configuration(['n1', 'n2', 'n3'].map(nodeId)), learners: [nodeId('n2..1id4rl21')] };
  const status = { ...new FakeNode(new KvStateMachine(), clock).status(), configuration: members };
  const asked: MembershipChange[] = [];
  const changeMembership = (changes: MembershipChange[]) => Promise.resolve(asked.push(...changes));
  const changes = new Changes({
    clock,
    node: { id: status.id, status: () => status, changeMembership },
    place: () => ({ identity: 'a' }),
    addressOf: () => null,
    factsOf: () => ({}),
  } as unknown as ChangesOptions);
  await changes.carryOut({ type: 'promote', id: 'n2', replaces: null });
  expect(asked).toEqual([]);
});
