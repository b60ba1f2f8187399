import { z } from 'zod';

import { rulesAt, type LevelRules } from '../level-rules.ts';
import { Refused } from '../refused.ts';
import { MAX_PERMISSIONS, MAX_ROLES, type AccessChange } from './changes.ts';
import { Permission } from './permission.ts';
import { Rights } from './rights.ts';
import { Role } from './role.ts';
import { bytesAddedBy, bytesOfRole, bytesOfUser } from './sizes.ts';
import { Tokens, type Token } from './tokens.ts';

/** The built-in role that allows everything. Its permissions cannot be changed. */
export const ROOT = 'root';

export interface User {
  /** The hash from `Passwords.hash`; null if the user cannot log in with a password. */
  readonly password: string | null;
  readonly roles: string[];
}

const named = <Value extends z.ZodType>(value: Value) => z.array(z.tuple([z.string(), value]));
const state = z.strictObject({
  isOn: z.boolean(),
  isStrict: z.literal(true).optional(),
  revision: z.int(),
  users: named(z.strictObject({ password: z.string().nullable(), roles: z.array(z.string()) })),
  roles: named(z.array(z.instanceof(Permission)).readonly()),
  tokens: named(
    z.strictObject({
      user: z.string(),
      hash: z.string(),
      endsAt: z.number().nullable(),
      note: z.string(),
      isLogin: z.literal(true).optional(),
    }),
  ),
});

/** The access state as stored in a snapshot. It shares its users, permissions and tokens, which never change. */
export type CapturedAccess = z.infer<typeof state>;

/**
 * The maximum number of users, of roles, of tokens and of logins. They are limited because every replica keeps them in
 * memory and in the header of each snapshot.
 */
export const MAX_NAMES = 10_000;

const EVERYTHING = new Rights(true, []);
const NO_ROLE = new Role([]);

/** Role-based access control: users, roles and tokens. Until it is enabled, every request is allowed. */
export class Access {
  #isOn = false;
  #isStrict = false;
  /** The number of changes so far. */
  #revision = 0;
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  readonly #roots = new Set<string>();
  readonly #tokens = new Tokens();
  /** The memory that the users and roles take. */
  #bytes = 0;
  /** The limit on the number of users, roles, tokens and logins that applies to the change being applied. */
  #maxNames = MAX_NAMES;

  /** Throws if `captured` is not a result of {@link capture}. */
  static restore(captured: unknown): Access {
    const access = new Access();
    const { isOn, isStrict = false, revision, users, roles, tokens } = state.parse(captured);
    access.#isOn = isOn;
    access.#isStrict = isStrict;
    access.#revision = revision;
    for (const [name, user] of users) access.#putUser(name, user);
    for (const [name, permissions] of roles) access.#putRole(name, permissions);
    for (const [id, token] of tokens) access.#tokens.add(id, token);
    return access;
  }

  /** The whole state, sorted by name. */
  capture(): CapturedAccess {
    const sorted = <Value>(map: ReadonlyMap<string, Value>): [string, Value][] =>
      [...map].sort(([a], [b]) => (a < b ? -1 : 1));
    return {
      isOn: this.#isOn,
      ...(this.#isStrict && { isStrict: true }),
      revision: this.#revision,
      users: sorted(this.#users),
      roles: sorted(this.#roles).map(([name, { permissions }]) => [name, permissions]),
      tokens: sorted(this.tokens),
    };
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  /** Whether a user needs rights to compact the history, to list leases and to renew leases, as in etcd since 3.6.9. */
  get isStrict(): boolean {
    return this.#isStrict;
  }

  get revision(): number {
    return this.#revision;
  }

  get users(): ReadonlyMap<string, User> {
    return this.#users;
  }

  get roles(): ReadonlyMap<string, Role> {
    return this.#roles;
  }

  get tokens(): ReadonlyMap<string, Token> {
    return this.#tokens.all;
  }

  /** @internal The names of the users with the role root. */
  get roots(): ReadonlySet<string> {
    return this.#roots;
  }

  /** @internal The ids of a user's tokens, without the logins. */
  tokensOf(user: string): readonly string[] {
    return this.#tokens.of(user);
  }

  /** @internal The memory that users, roles and tokens take. */
  get bytes(): number {
    return this.#bytes + this.#tokens.bytes;
  }

  /** @internal By how much a change would raise {@link bytes}. It is at most 0 for a change that only removes or revokes. */
  growthBy(change: AccessChange): number {
    const added = bytesAddedBy(change);
    if (change.do === 'set-role') return added - this.#bytesOfRole(change.name);
    if (change.do === 'set-user') {
      const isSameSize = change.roles === undefined && this.#users.has(change.name);
      return isSameSize ? 0 : added - this.#bytesOfUser(change.name);
    }
    if (change.do === 'set-user-role')
      return this.#users.get(change.name)?.roles.includes(change.role) === true ? 0 : added;
    if (change.do !== 'set-permission') return added;
    const wanted = new Permission(change.permission);
    return this.#roles.get(change.name)?.permissions.some((each) => each.hasRangeOf(wanted)) === true
      ? 0
      : added;
  }

  /** The rights of a user, or null if there is no such user. Use them for one request only. */
  rightsOf(name: string): Rights | null {
    const user = this.#users.get(name);
    if (user === undefined) return null;
    if (this.#roots.has(name)) return EVERYTHING;
    return new Rights(
      false,
      user.roles.map((role) => this.#roles.get(role) ?? NO_ROLE),
    );
  }

  /** Applies a change at the log time `now`, or throws {@link Refused}. */
  apply(
    change: Exclude<AccessChange, { do: 'open-session' | 'set-alarm' }>,
    now: number,
    level: number,
    maxNames: number = MAX_NAMES,
  ): void {
    this.#maxNames = maxNames;
    const rules = rulesAt(level);
    if (rules.marksLogins && !rules.sharesLoginsFairly && change.do === 'add-token')
      this.#evictTokens(now, rules);
    this.#make(change, now, rules);
    this.#dropExpired(now, rules);
    this.#revision++;
  }

  #dropExpired(now: number, rules: LevelRules): void {
    if (rules.keepsExpiredLogins) this.#tokens.deleteExpired(now);
    else this.#tokens.deleteAll(({ endsAt }) => endsAt !== null && endsAt <= now);
  }

  /**
   * Evicts the oldest login if the number of tokens has reached the limit. Otherwise, a client that logs in for every
   * call could use up all slots and lock out all users.
   */
  #evictTokens(now: number, rules: LevelRules): void {
    if (this.tokens.size >= this.#maxNames) this.#dropExpired(now, rules);
    if (this.tokens.size < this.#maxNames) return;
    const oldest = this.#tokens.oldestLogin();
    if (oldest === undefined) return;
    this.#tokens.delete(oldest);
    this.#revision++;
  }

  #make(
    change: Exclude<AccessChange, { do: 'open-session' | 'set-alarm' }>,
    now: number,
    rules: LevelRules,
  ): void {
    switch (change.do) {
      case 'enable':
        requireRoot(this.roots.size);
        this.#isOn = true;
        this.#isStrict = change.strict ?? this.#isStrict;
        return;
      case 'disable':
        this.#isOn = false;
        return;
      case 'create-root':
        if (this.#users.size > 0) throw new Refused('already_exists', 'the cluster has users already');
        this.#putUser(ROOT, { password: change.password, roles: [ROOT] });
        this.#isOn = true;
        this.#isStrict = change.strict ?? this.#isStrict;
        return;
      case 'set-user':
        return this.#setUser(change);
      case 'delete-user': {
        const { name } = change;
        if (!this.#users.has(name)) throw new Refused('user_not_found', `there is no user ${name}`);
        if (this.#isOn) requireRoot(this.#rootsBeside(name));
        this.#putUser(name, null);
        this.#tokens.deleteLoginsOf(name);
        for (const id of this.#tokens.of(name)) this.#tokens.delete(id);
        return;
      }
      case 'set-user-role': {
        const { name, role, has } = change;
        const roles = (this.#users.get(name)?.roles ?? []).filter((each) => each !== role);
        if (has && roles.push(role) > MAX_ROLES)
          throw new Refused('invalid_request', `a user has at most ${MAX_ROLES} roles`);
        return this.#setUser({ do: 'set-user', name, when: 'there', roles });
      }
      case 'set-permission':
        return this.#setPermission(change.name, new Permission(change.permission));
      case 'set-role':
        return this.#setRole(
          change.name,
          change.when,
          change.permissions.map((each) => new Permission(each)),
        );
      case 'delete-role': {
        // The role root may exist here as an ordinary role, because etcd's clients create it explicitly. Deleting it
        // would revoke it from every user, so that is refused while access control is on.
        if (change.name === ROOT && this.#isOn) requireRoot(0);
        if (!this.#roles.has(change.name))
          throw new Refused('role_not_found', `there is no role ${change.name} that could be deleted`);
        this.#putRole(change.name, null);
        for (const [name, user] of this.#users) {
          const at = user.roles.indexOf(change.name);
          if (at >= 0) this.#putUser(name, { ...user, roles: user.roles.toSpliced(at, 1) });
        }
        return;
      }
      case 'add-token':
        return this.#addToken(change, now, rules);
      case 'delete-token':
        if (!this.#tokens.delete(change.id))
          throw new Refused('token_not_found', `there is no token ${change.id}`);
    }
  }

  #setUser({ name, when, password, roles }: Extract<AccessChange, { do: 'set-user' }>): void {
    const before = this.#users.get(name);
    if (when === 'new' && before !== undefined)
      throw new Refused('already_exists', `the user ${name} exists already`);
    if (when === 'there' && before === undefined)
      throw new Refused('user_not_found', `there is no user ${name}`);
    const unknown = roles?.find((role) => role !== ROOT && !this.#roles.has(role));
    if (unknown !== undefined) throw new Refused('role_not_found', `there is no role ${unknown}`);
    this.#checkCapacity(this.#users, name);
    const user: User = {
      password: password === undefined ? (before?.password ?? null) : password,
      roles: [...new Set(roles ?? before?.roles ?? [])].sort(),
    };
    if (this.#isOn && !user.roles.includes(ROOT)) requireRoot(this.#rootsBeside(name));
    this.#putUser(name, user);
    if (password !== undefined) this.#tokens.deleteLoginsOf(name);
  }

  #addToken(
    { id, user, hash, ttlMs, note, password }: Extract<AccessChange, { do: 'add-token' }>,
    now: number,
    rules: LevelRules,
  ): void {
    if (!this.#users.has(user)) throw new Refused('user_not_found', `there is no user ${user}`);
    if (password !== undefined && password !== this.#users.get(user)?.password)
      throw new Refused('unauthenticated', 'the password was changed a moment ago');
    if (!rules.sharesLoginsFairly) this.#checkCapacity(this.tokens, id);
    else if (password === undefined) {
      this.#tokens.deleteExpired(now);
      this.#checkCapacity(this.tokens, id, this.tokens.size - this.#tokens.loginCount);
    } else if (this.#tokens.loginCount >= this.#maxNames)
      this.#tokens.delete(this.#tokens.oldestLoginOfBusiestUser(user) as string);
    const token = { user, hash, endsAt: ttlMs === null ? null : now + ttlMs, note };
    this.#tokens.add(id, password === undefined ? token : { ...token, isLogin: true });
  }

  #setPermission(name: string, wanted: Permission): void {
    const others = this.#roles.get(name)?.permissions.filter((each) => !each.hasRangeOf(wanted)) ?? [];
    const added = wanted.read || wanted.write ? [wanted] : [];
    if (added.length > 0 && others.length >= MAX_PERMISSIONS)
      throw new Refused('invalid_request', `a role has at most ${MAX_PERMISSIONS} permissions`);
    this.#setRole(name, name === ROOT ? undefined : 'there', others.concat(added));
  }

  #setRole(name: string, when: 'new' | 'there' | undefined, permissions: readonly Permission[]): void {
    if (when === 'new' && this.#roles.has(name))
      throw new Refused('already_exists', `the role ${name} exists already`);
    if (when === 'there' && !this.#roles.has(name))
      throw new Refused('role_not_found', `there is no role ${name}`);
    this.#checkCapacity(this.#roles, name);
    this.#putRole(name, permissions);
  }

  /** Stores a role, or deletes the role if `permissions` is null. */
  #putRole(name: string, permissions: readonly Permission[] | null): void {
    this.#bytes -= this.#bytesOfRole(name);
    if (permissions === null) this.#roles.delete(name);
    else this.#roles.set(name, new Role(permissions));
    this.#bytes += this.#bytesOfRole(name);
  }

  /** Stores a user, or deletes the user if `user` is null. */
  #putUser(name: string, user: User | null): void {
    this.#bytes -= this.#bytesOfUser(name);
    if (user === null) this.#users.delete(name);
    else this.#users.set(name, user);
    this.#bytes += this.#bytesOfUser(name);
    if (user?.roles.includes(ROOT) === true) this.#roots.add(name);
    else this.#roots.delete(name);
  }

  #bytesOfRole(name: string): number {
    const role = this.#roles.get(name);
    return role === undefined ? 0 : bytesOfRole(name, role.permissions);
  }

  #bytesOfUser(name: string): number {
    const user = this.#users.get(name);
    return user === undefined ? 0 : bytesOfUser(name, user.roles);
  }

  #checkCapacity(names: ReadonlyMap<string, unknown>, name: string, count = names.size): void {
    if (count >= this.#maxNames && !names.has(name))
      throw new Refused('quota_exceeded', `there are ${this.#maxNames} already, which is the maximum`);
  }

  #rootsBeside(name: string): number {
    return this.roots.size - (this.roots.has(name) ? 1 : 0);
  }
}

/** Refuses a change that leaves no user with the role root, because nobody could change the access rules afterwards. */
function requireRoot(roots: number): void {
  if (roots === 0)
    throw new Refused('root_required', `while access control is on, a user must have the role ${ROOT}`);
}
