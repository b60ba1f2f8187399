import { DEFAULT_LIMITS, type ErrorReply } from '@seaworthy/client/wire';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import type { AccessChange } from '../machine/access/changes.ts';
import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { settleInVirtualTime } from '../testing/settle-in-virtual-time.ts';
import { KvService } from './kv-service.ts';

const MIB = 1_048_576;
const permission = (key: string) => ({
  key: Buffer.from(key).toString('base64'),
  end: '',
  read: true,
  write: true,
});
const role = (name: string, key = 'k'): AccessChange => ({
  do: 'set-role',
  name,
  permissions: [permission(key)],
});
const token = (id: string) =>
  ({ do: 'add-token', id, user: 'ann', hash: '', ttlMs: null, note: '' }) as const;

function setUp() {
  const [clock, stateMachine, room] = [new VirtualClock(), new KvStateMachine(), { bytes: 4 * MIB }];
  const node = new FakeNode(stateMachine, clock);
  const options = { limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS, findUrl: () => null };
  const service = new KvService({ stateMachine, clock, ...options, maxAccessBytes: () => room.bytes });
  service.attach(node);
  clock.runDeferred();
  /** Requests all changes at once, and resolves with their results. */
  const request = async (...changes: readonly AccessChange[]): Promise<string[]> => {
    const results = changes.map((change) =>
      service.privileges.request({ door: 'http', from: '' }, change).then(
        () => 'ok',
        (why: unknown) => (why as ErrorReply).code,
      ),
    );
    return (await settleInVirtualTime(clock, Promise.all(results))) as string[];
  };
  return { access: stateMachine.access, node, room, request };
}

it('refuses the roles that do not fit, even if all are requested at once', async () => {
  const { access, request } = setUp();
  const results = await request(
    ...Array.from({ length: 20 }, (_, at) => role(`r${at}`, 'k'.repeat(0.75 * MIB))),
  );
  expect(results).toEqual([...Array<string>(5).fill('ok'), ...Array<string>(15).fill('quota_exceeded')]);
  expect(access.bytes).toBeLessThan(4 * MIB);
});

it('without room, proposes nothing that adds, but allows logins and all that deletes or revokes', async () => {
  const { node, room, request } = setUp();
  await request(role('a', 'long'), role('b'));
  await request({ do: 'set-user', name: 'ann', roles: ['a'], password: 'old' });
  await request(token('t'));
  room.bytes = 0;
  const { proposals } = node;
  const adding: AccessChange[] = [
    role('c'),
    role('b', 'longer'),
    { do: 'set-permission', name: 'a', permission: permission('other') },
    { do: 'set-user', name: 'bob' },
    { do: 'set-user', name: 'ann', roles: ['a', 'b'] },
    { do: 'set-user-role', name: 'ann', role: 'b', has: true },
    token('u'),
  ];
  expect(await request(...adding)).toEqual(adding.map(() => 'quota_exceeded'));
  expect(node.proposals).toBe(proposals);
  const allowed: AccessChange[] = [
    { ...token('login'), password: 'old' },
    { do: 'set-user', name: 'ann', password: 'a new and longer hash' },
    { do: 'set-permission', name: 'a', permission: { ...permission('long'), write: false } },
    role('a'),
    { do: 'set-permission', name: 'a', permission: { ...permission('k'), read: false, write: false } },
    { do: 'set-user-role', name: 'ann', role: 'a', has: false },
    { do: 'set-user', name: 'ann', roles: [] },
    { do: 'delete-token', id: 't' },
    { do: 'delete-role', name: 'a' },
    { do: 'delete-user', name: 'ann' },
  ];
  for (const change of allowed) expect([change, await request(change)]).toEqual([change, ['ok']]);
});
