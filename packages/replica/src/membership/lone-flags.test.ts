import { nodeId } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { expect, it } from 'vitest';

import { REPLICA_REMEDIES, SERVER_REMEDIES as remedies } from '../util/remedies.ts';
import type { BootstrapMode } from './bootstrap.ts';
import { checkLoneFlags, whyAdmitsNobody } from './lone-flags.ts';
import type { MemberIdentity } from './member-record.ts';

const ALONE: BootstrapMode = { kind: 'listed', members: new Map([['a', 'a:1']]) };

function discovery(count: number, wanted?: () => Promise<readonly string[]>): BootstrapMode {
  return { kind: 'expected', count, find: () => Promise.resolve([]), wanted };
}

function whyNot(mode: BootstrapMode, own = remedies): Promise<string | null> {
  return whyAdmitsNobody({ name: 'a', mode, remedies: own }, [['a', 'a:1']], ['b', 'b:1']);
}

it('a leader that could form its cluster again alone admits nobody, and names the remedy', async () => {
  expect(await whyNot(ALONE)).toMatch(/Restart a with --cluster a=a:1,b=b:1$/);
  expect(await whyNot(ALONE, REPLICA_REMEDIES)).toMatch(/Restart a with `cluster` a=a:1,b=b:1$/);
  expect(await whyNot(discovery(1))).toContain('Raise --expect');
  expect(await whyNot(discovery(1, async () => ['a']))).toContain('Scale the StatefulSet up');
});

it.each<[string, BootstrapMode]>([
  ['--expect 2', discovery(2)],
  ['--wait-to-be-added', { kind: 'invited' }],
  ['a StatefulSet that was scaled up', discovery(1, async () => ['a', 'b'])],
  ['a StatefulSet that cannot be read', discovery(1, () => Promise.reject(new Error('status 500')))],
])('a leader with %s admits nodes', async (_, mode) => {
  expect(await whyNot(mode)).toBeNull();
});

const RESTORED = { id: nodeId('a..00000001'), founders: {}, replaces: nodeId('a') };

it.each<[string, string, BootstrapMode, Partial<MemberIdentity>, readonly string[]]>([
  ['is refused', 'was the only founder', ALONE, { founders: { a: '' } }, ['b']],
  ['is refused', 'was restored', ALONE, RESTORED, ['b']],
  ['is refused', 'expects one node', discovery(1), {}, ['b']],
  ['warns', 'had a list when it formed its cluster', ALONE, {}, ['b']],
  ['warns', 'only awaits a member', ALONE, RESTORED, ['unstarted-voter..00000002']],
  ['starts', 'is the only member', ALONE, { founders: { a: '' } }, []],
])('a node with data whose flags name no peer %s if it %s', (expected, _, mode, more, others) => {
  const identity = { id: 'a', founders: { a: '', b: '' }, replaces: null, addresses: {}, ...more };
  let outcome = 'starts';
  const onWarning = (): void => void (outcome = 'warns');
  try {
    checkLoneFlags(
      { name: 'a', mode, remedies, address: () => 'a:1', onWarning },
      identity as MemberIdentity,
      configuration([identity.id, ...others].map(nodeId)),
    );
  } catch (error) {
    expect(error).toMatchObject({ code: 'contradiction' });
    outcome = 'is refused';
  }
  expect(outcome).toBe(expected);
});
