import { liveBytes } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { Replica } from '../../testing/replica.ts';
import { NEWEST_LEVEL } from '../entries/level.ts';
import { KvStateMachine } from '../kv-state-machine.ts';
import { encodeAccess, type AccessChange, type PermissionText } from './changes.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at));
const permission = (key: string): PermissionText => ({
  key: base64(key),
  end: null,
  read: true,
  write: true,
});
const role = (name: string, count: number, keyBytes = 0): AccessChange => ({
  do: 'set-role',
  name,
  permissions: times(count, (at) => permission(`${name}/${at}/`.padEnd(keyBytes, 'x'))),
});
const user = (name: string, roles: string[]): AccessChange => ({
  do: 'set-user',
  name,
  roles,
  password: name.padEnd(86, 'p'),
});
const token = (at: number, note: string): AccessChange => ({
  do: 'add-token',
  id: `${at}`.padEnd(12, 'i'),
  user: `user-${at}`,
  hash: `${at}`.padEnd(44, 'h'),
  ttlMs: 1e6 + 0.5,
  note,
});
const longName = (at: number): string => `\u20ac${at}`.padEnd(128, 'n');

/** The compiled code and the type feedback that a first run leaves on the heap. */
const NOISE_BYTES = 1_000_000;

function applyAll(replica: Replica, changes: readonly AccessChange[]): void {
  for (const change of changes) expect(replica.apply(encodeAccess(change))[0]?.ok).toBe(true);
}

it.each<[string, () => AccessChange[]]>([
  ['short permissions', () => times(5, (at) => role(`r${at}`, 8_000))],
  ['long permissions', () => times(5, (at) => role(`r${at}`, 20, 50_000))],
  [
    'small roles',
    () => times(4_000, (at) => [role(`role-${at}`, 1), user(`user-${at}`, [`role-${at}`])]).flat(),
  ],
  [
    'users of a shared role',
    () => [role('shared', 5_000), ...times(300, (at) => user(`user-${at}`, ['shared']))],
  ],
  [
    'users with different combinations of large roles',
    () => [
      ...times(8, (at) => role(`r${at}`, 2_000)),
      ...times(256, (bits) =>
        user(
          `user-${bits}`,
          times(8, (at) => `r${at}`).filter((_, at) => (bits >> at) % 2 === 1),
        ),
      ),
    ],
  ],
  [
    'users with many roles',
    () => [
      ...times(200, (at) => role(longName(at), 0)),
      ...times(100, (at) => user(`user-${at}`, times(200, longName))),
    ],
  ],
  ['tokens', () => times(5_000, (at) => [user(`user-${at}`, []), token(at, '')]).flat()],
  [
    'tokens with notes',
    () => times(2_000, (at) => [user(`user-${at}`, []), token(at, `\u20ac${at}`.padEnd(1_000))]).flat(),
  ],
])('%s take no more memory than they count for', async (_, changes) => {
  const replica = new Replica(NEWEST_LEVEL);
  const before = await liveBytes();
  // The changes are built in a function of their own, so that they are garbage afterwards.
  (() => applyAll(replica, changes()))();
  const { access } = replica.machine;
  for (const name of access.users.keys())
    for (const right of ['read', 'write'] as const) access.rightsOf(name)?.hasKey(right, 'other');
  for (const each of access.roles.values())
    for (const right of ['read', 'write'] as const) each.coverageOf(right);
  expect((await liveBytes()) - before).toBeLessThan(access.bytes + NOISE_BYTES);
});

it('predicts the growth of each change, and counts nothing once all is deleted', async () => {
  const replica = new Replica(NEWEST_LEVEL);
  const { access } = replica.machine;
  const adding: AccessChange[] = [
    role('a', 3),
    role('a', 5),
    role('b', 0),
    { do: 'set-permission', name: 'b', permission: { ...permission('from'), end: '' } },
    { do: 'set-permission', name: 'b', permission: { ...permission('from'), end: '', write: false } },
    user('user-1', ['a', 'a']),
    { do: 'set-user', name: 'user-1', password: 'other' },
    { do: 'set-user-role', name: 'user-1', role: 'b', has: true },
    { do: 'set-user-role', name: 'user-1', role: 'b', has: true },
    token(1, 'note'),
  ];
  for (const change of adding) {
    const expected = access.bytes + access.growthBy(change);
    applyAll(replica, [change]);
    expect(access.bytes).toBe(expected);
  }
  const restored = new KvStateMachine();
  await restored.restore(replica.machine.snapshot());
  expect(restored.access.bytes).toBe(access.bytes);
  applyAll(replica, [
    { do: 'delete-role', name: 'a' },
    { do: 'delete-user', name: 'user-1' },
    { do: 'delete-role', name: 'b' },
  ]);
  expect(access.bytes).toBe(0);
});
