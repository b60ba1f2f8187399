import { expect, it } from 'vitest';

import { Access } from './access.ts';
import type { Token } from './tokens.ts';

const token = { user: 'ann', hash: '', note: '' } as const;
const add = (id: string, password?: string) =>
  ({ do: 'add-token', id, ttlMs: 1_000, ...token, password }) as const;

function having(count: number, rest: Partial<Token> = {}): Access {
  // The tokens are deliberately not listed in the order of their ids.
  const tokens = Array.from({ length: count }, (_, at) => [
    `t${count - at}`,
    { ...token, endsAt: 500, ...rest },
  ]);
  return Access.restore({
    isOn: false,
    revision: 1,
    users: [['ann', { password: 'old', roles: [] }]],
    roles: [],
    tokens,
  });
}

it('from level 4 on, expired tokens do not count towards the token limit', () => {
  const access = having(10_000);
  expect(() => access.apply(add('new'), 499, 4)).toThrow('maximum');
  expect(() => access.apply(add('new'), 500, 3)).toThrow('maximum');
  access.apply(add('new'), 500, 4);
  expect([...access.tokens.keys()]).toEqual(['new']);
});

it('a new login at the limit evicts the oldest login, even on a restarted replica', () => {
  const access = having(10_000, { isLogin: true });
  access.apply(add('a', 'old'), 0, 4);
  const restarted = Access.restore(access.capture());
  for (const each of [access, restarted]) each.apply(add('b', 'old'), 0, 4);
  expect(['a', 'b', 't1', 't10', 't100'].filter((id) => access.tokens.has(id))).toEqual(['a', 'b', 't100']);
  expect(JSON.stringify(restarted.capture())).toBe(JSON.stringify(access.capture()));
});

it("changing a password revokes the user's logins, but not the user's other tokens", () => {
  const access = having(1);
  access.apply(add('login', 'old'), 0, 4);
  access.apply({ do: 'set-user', name: 'ann', password: 'new' }, 0, 4);
  expect(() => access.apply(add('late', 'old'), 0, 4)).toThrow('password was changed');
  expect([...access.tokens.keys()]).toEqual(['t1']);
});
