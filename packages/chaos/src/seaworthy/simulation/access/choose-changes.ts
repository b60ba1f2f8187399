import type { SeededRandom } from '@seaworthy/core/testing';

import { INTERVALS, weighted } from './choose-commands.ts';
import type { HttpCall } from './http-calls.ts';
import type { Permission, When } from './model/request.ts';
import { ROOT } from './model/rights.ts';
import type { State } from './model/state.ts';
import type { Passwords } from './passwords.ts';

/** There are more users, roles and alarms here than the capacities of generated plans allow. */
export const USERS = [ROOT, 'ann', 'bob', 'cy', 'di', 'ed'] as const;
const ROLES = ['r1', 'r2', 'r3', 'r4', 'r5', 'r6'] as const;
const ALARMS = ['NOSPACE 1', 'NOSPACE 2', 'CORRUPT 1'] as const;

/** Draws a change or an inspection. `sender` is the user who will probably send it. */
export function chooseCall(
  random: SeededRandom,
  state: State,
  passwords: Passwords,
  sender: string,
): HttpCall {
  const { isOn, users, roles, tokens, alarms } = state;
  const mostly = (present: Iterable<string>, all: readonly string[]): string =>
    random.pick([...present, ...present, ...present, random.pick(all)]);
  const [user, role] = [mostly(users.keys(), USERS), mostly(roles.keys(), ROLES)];
  const when: When = random.chance(0.4) ? random.pick(['new', 'there'] as const) : undefined;
  const permission = (): Permission => {
    const [read, write] = random.pick([
      [true, true],
      [true, true],
      [true, false],
      [false, true],
    ] as const);
    return { ...random.pick(INTERVALS), read, write };
  };
  const setUser = (name: string, password?: string | null, given?: readonly string[]): HttpCall => ({
    do: 'set-user',
    name,
    when,
    password,
    roles: given,
  });
  const someRoles = (): string[] => [role, mostly(roles.keys(), ROLES)].slice(0, random.pick([1, 2, 2]));
  const held = users.get(user)?.roles ?? [];
  const granted = random.pick([...(roles.get(role) ?? []), permission()]);
  const password = random.chance(0.9) ? users.get(user)?.password : null;
  // The weights keep alarms and periods without access control short, because few of the other rules apply during them.
  return weighted<HttpCall>(random, [
    [
      users.get(ROOT)?.roles.includes(ROOT) === true ? 0 : 20,
      () => setUser(ROOT, passwords.invent(), [ROOT]),
    ],
    [isOn ? 1.5 : 15, () => ({ do: 'enable', strict: random.chance(0.65) })],
    [0.3, () => ({ do: 'disable' })],
    [4, () => setUser(random.pick(USERS.slice(1)), passwords.invent(), someRoles())],
    [2, () => setUser(user, random.chance(0.8) ? passwords.invent() : null)],
    [2, () => setUser(sender, passwords.invent(), random.chance(0.2) ? [ROOT] : undefined)],
    [1, () => setUser(user, undefined, someRoles())],
    [1, () => ({ do: 'delete-user', name: user })],
    [2, () => ({ do: 'set-user-role', name: user, role: random.chance(0.1) ? ROOT : role, has: true })],
    [1.5, () => ({ do: 'set-user-role', name: user, role: mostly(held, ROLES), has: false })],
    [
      4,
      () => ({ do: 'set-role', name: random.pick(ROLES), when, permissions: [permission(), permission()] }),
    ],
    [0.7, () => ({ do: 'delete-role', name: role })],
    [2, () => ({ do: 'set-permission', name: role, permission: permission() })],
    [2, () => ({ do: 'set-permission', name: role, permission: { ...granted, read: false, write: false } })],
    [3, () => ({ do: 'add-token', user, ttlMs: random.pick([null, null, 500, 3_000]) })],
    [1.5, () => ({ do: 'delete-token', name: mostly(tokens.keys(), ['none']) })],
    [6, () => ({ do: 'login', user, password: password ?? 'a wrong password' })],
    [alarms.size === 0 ? 0.6 : 12, () => ({ do: 'set-alarm', alarm: random.pick(ALARMS), isActive: true })],
    [
      alarms.size === 0 ? 0.1 : 50,
      () => ({ do: 'set-alarm', alarm: mostly(alarms, ALARMS), isActive: false }),
    ],
    [
      5,
      () => ({
        do: random.pick(['show-access', 'list-users', 'list-roles', 'list-tokens', 'etcd-status'] as const),
      }),
    ],
    [0.5, () => ({ do: 'back-up' })],
  ]);
}
