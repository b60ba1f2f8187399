// The model of users, roles, tokens and alarms. It follows `docs/operating/access.md`, and the sections "Users" and
// "Alarms" of `docs/guides/from-etcd.md#etcd-api`.
import type { Change, Permission, When } from './request.ts';
import { ROOT } from './rights.ts';
import { refuseIf, type State, type Token } from './state.ts';

const LOGIN_MS = 3_600_000;

/**
 * Applies a change to `state`. If it throws a `Refusal`, `state` may be partly changed. `id` is the id to give to a new
 * token or login.
 */
export function makeChange(state: State, change: Change, id: string): void {
  // Root may be locked out already, because its last token has expired. Other users may then still change their
  // passwords.
  const isLockedOut = state.isOn && !canRootLogIn(state);
  try {
    make(state, change, id);
  } finally {
    // If there are two reasons to refuse a change, `root_required` takes precedence.
    refuseIf(state.isOn && !isLockedOut && !canRootLogIn(state), 'root_required');
  }
}

/**
 * Whether some user with the role root has a password or a token. The role alone is not enough, because the simulated
 * servers accept no client certificates.
 */
function canRootLogIn({ users, tokens }: State): boolean {
  const hasToken = (name: string): boolean =>
    [...tokens.values()].some(({ user, isLogin }) => user === name && !isLogin);
  return [...users].some(
    ([name, user]) => user.roles.includes(ROOT) && (user.password !== null || hasToken(name)),
  );
}

function make(state: State, change: Change, id: string): void {
  const { users, roles, tokens } = state;
  switch (change.do) {
    case 'create-root':
      refuseIf(users.size > 0, 'already_exists');
      users.set(ROOT, { password: change.password, roles: [ROOT] });
      return make(state, { do: 'enable', strict: change.strict }, id);
    case 'enable':
      state.isOn = true;
      state.isStrict = change.strict ?? state.isStrict;
      return;
    case 'disable':
      state.isOn = false;
      return;
    case 'set-user':
      return setUser(state, change);
    case 'set-user-role': {
      const { name, role, has } = change;
      const others = users.get(name)?.roles.filter((each) => each !== role) ?? [];
      const all = has ? [...others, role] : others;
      return setUser(state, { do: 'set-user', name, when: 'there', password: undefined, roles: all });
    }
    case 'delete-user':
      refuseIf(!users.delete(change.name), 'user_not_found');
      return dropTokens(state, ({ user }) => user === change.name);
    case 'set-role':
      return setRole(state, change.name, change.when, change.permissions);
    case 'set-permission': {
      const { name, permission } = change;
      const others = roles
        .get(name)
        ?.filter(({ from, to }) => from !== permission.from || to !== permission.to);
      const granted = permission.read || permission.write ? [permission] : [];
      return setRole(state, name, 'there', [...(others ?? []), ...granted]);
    }
    case 'delete-role':
      refuseIf(!roles.delete(change.name), 'role_not_found');
      for (const [name, user] of users)
        users.set(name, { ...user, roles: user.roles.filter((role) => role !== change.name) });
      return;
    case 'add-token':
      refuseIf(!users.has(change.user), 'user_not_found');
      refuseIf(
        countTokens(state, ({ isLogin }) => !isLogin) >= state.limits.capacities.names,
        'quota_exceeded',
      );
      tokens.set(id, { user: change.user, endsAt: state.time + (change.ttlMs ?? Infinity), isLogin: false });
      return;
    case 'login':
      refuseIf(!users.has(change.user), 'user_not_found');
      refuseIf(users.get(change.user)?.password !== change.password, 'unauthenticated');
      makeRoomForLogin(state, change.user);
      tokens.set(id, { user: change.user, endsAt: state.time + LOGIN_MS, isLogin: true });
      return;
    case 'delete-token':
      tokens.delete(change.name);
      return;
    case 'set-alarm':
      if (change.isActive) state.alarms.add(change.alarm);
      else state.alarms.delete(change.alarm);
      refuseIf(state.alarms.size > state.limits.capacities.alarms, 'invalid_request');
  }
}

function setUser(state: State, { name, when, password, roles }: Extract<Change, { do: 'set-user' }>): void {
  const before = state.users.get(name);
  state.users.set(name, {
    password: password === undefined ? (before?.password ?? null) : password,
    roles: [...new Set(roles ?? before?.roles)].sort(),
  });
  refuseIf(when === 'new' && before !== undefined, 'already_exists');
  refuseIf(when === 'there' && before === undefined, 'user_not_found');
  refuseIf(roles?.some((role) => role !== ROOT && !state.roles.has(role)) === true, 'role_not_found');
  refuseIf(state.users.size > state.limits.capacities.names, 'quota_exceeded');
  if (password !== undefined) dropTokens(state, ({ user, isLogin }) => isLogin && user === name);
}

function setRole(state: State, name: string, when: When, permissions: readonly Permission[]): void {
  refuseIf(when === 'new' && state.roles.has(name), 'already_exists');
  refuseIf(when === 'there' && !state.roles.has(name), 'role_not_found');
  state.roles.set(name, permissions);
  refuseIf(state.roles.size > state.limits.capacities.names, 'quota_exceeded');
}

/**
 * At the limit of logins, drops "the oldest login of the user who has the most". The new login is included in that
 * count. In a tie, one of the requester's own logins is dropped.
 */
function makeRoomForLogin(state: State, requester: string): void {
  const logins = [...state.tokens].filter(([, { isLogin }]) => isLogin);
  if (logins.length < state.limits.capacities.names) return;
  // The extra 0.5 breaks a tie, so that the requester loses a login first.
  const weightOf = ({ user }: Token): number =>
    logins.filter(([, other]) => other.user === user).length + (user === requester ? 1.5 : 0);
  const order = (one: string, other: string): number => Number(one > other) - Number(one < other);
  const [first] = logins.sort(
    ([id, one], [otherId, other]) =>
      weightOf(other) - weightOf(one) ||
      order(one.user, other.user) ||
      one.endsAt - other.endsAt ||
      order(id, otherId),
  );
  state.tokens.delete(first?.[0] ?? '');
}

function countTokens({ tokens }: State, isCounted: (token: Token) => boolean): number {
  return [...tokens.values()].filter(isCounted).length;
}

export function dropTokens({ tokens }: State, isDropped: (token: Token) => boolean): void {
  for (const [id, token] of tokens) if (isDropped(token)) tokens.delete(id);
}
