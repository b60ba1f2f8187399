import { expect, it } from 'vitest';

import { Access } from './access.ts';

function withUsers(): Access {
  const access = new Access();
  for (const name of ['service', 'probe']) access.apply({ do: 'set-user', name, password: 'p' }, 0, 5);
  return access;
}

/**
 * Adds logins for one user. They come in pairs that have the same time, and their ids are not in the order of their
 * creation.
 */
function logIn(access: Access, level: number, user: string, from: number, count: number): void {
  for (let at = from; at < from + count; at++) {
    const id = `${user}-${(at * 7_919) % 100_003}`;
    access.apply({ do: 'add-token', id, user, hash: '', ttlMs: 10, note: '', password: 'p' }, at >> 1, level);
  }
}

const countOf = (access: Access, name: string): number =>
  [...access.tokens.values()].filter(({ user }) => user === name).length;

it.each([
  [6, 300],
  [5, 0],
])("at level %i, 12,000 logins of one user leave %i of another user's 300 logins in place", (level, left) => {
  const access = withUsers();
  logIn(access, level, 'service', 0, 300);
  logIn(access, level, 'probe', 300, 12_000);
  expect([countOf(access, 'service'), access.tokens.size]).toEqual([left, 10_000]);
});

it('a user can log in after another user has reached the login limit', () => {
  const access = withUsers();
  logIn(access, 6, 'probe', 0, 10_000);
  logIn(access, 6, 'service', 10_000, 300);
  access.apply({ do: 'add-token', id: 't', user: 'probe', hash: '', ttlMs: null, note: '' }, 6_000, 6);
  expect([countOf(access, 'service'), access.tokens.size]).toEqual([300, 10_001]);
});

it.each([5, 6])(
  'a replica restored from a snapshot evicts the same logins as the original (level %i)',
  (level) => {
    const access = withUsers();
    logIn(access, level, 'probe', 0, 5_050);
    logIn(access, level, 'service', 5_050, 4_950);
    const restored = Access.restore(access.capture());
    for (const each of [access, restored]) logIn(each, level, 'service', 10_000, 201);
    expect(JSON.stringify(restored.capture())).toBe(JSON.stringify(access.capture()));
  },
);
