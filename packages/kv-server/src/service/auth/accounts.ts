import { isGarbled } from '@seaworthy/client/internal';
import type { Random } from '@seaworthy/core';

import { ROOT } from '../../machine/access/access.ts';
import type { AccessChange, PermissionText } from '../../machine/access/changes.ts';
import { isOwnPassword } from '../../machine/access/judge.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { refusal } from '../refusals.ts';
import { hashOfSecret } from './authenticator.ts';
import { addressOf, type Caller } from './caller.ts';
import { TooManyPasswords } from './passwords.ts';
import type { Privileges } from './privileges.ts';

export const MIN_PASSWORD = 8;
const SALT_BYTES = 16;
const TOKEN_ID_BYTES = 6;
const SECRET_BYTES = 32;

/** A password that the client has already hashed. */
export interface BcryptHash {
  readonly bcrypt: string;
}

/** A change to a user; omitted fields stay as they are. */
export interface UserChange {
  readonly name: string;
  /** Null removes the password, so that the user authenticates only by token or certificate. */
  readonly password?: string | BcryptHash | null | undefined;
  readonly roles?: readonly string[] | undefined;
  /** Precondition: the user must not exist yet (`new`), or must exist (`there`). */
  readonly when?: 'new' | 'there' | undefined;
  /** Skips the check of the password's minimum length, which etcd clients do not expect. */
  readonly isAnyLength?: boolean;
}

export interface NewToken {
  readonly user: string;
  readonly ttlMs: number | null;
  readonly note: string;
}

/** Manages users, roles and tokens for authorised callers. All methods reject with an `ErrorReply`. */
export class Accounts {
  readonly #privileges: Privileges;
  readonly #machine: KvStateMachine;
  readonly #random: Random;

  constructor(privileges: Privileges, machine: KvStateMachine, random: Random) {
    this.#privileges = privileges;
    this.#machine = machine;
    this.#random = random;
  }

  /** Whether access control is on, and the caller's user name. */
  async show(caller: Caller): Promise<{ enabled: boolean; strict?: true; user: string | null }> {
    const user = await this.#privileges.logIn(caller);
    const { isOn, isStrict } = this.#machine.access;
    return { enabled: isOn, ...(isOn && isStrict && { strict: true }), user };
  }

  /**
   * Turns access control on or off. `strict` chooses whether the strict rules apply. By default they do, unless
   * access control is on already, in which case it keeps its rules.
   */
  async enable(caller: Caller, enabled: boolean, strict?: boolean): Promise<void> {
    if (!enabled) return await this.#change(caller, { do: 'disable' });
    await this.#privileges.requireRoot(caller, 'enable');
    const { isOn, isStrict } = this.#machine.access;
    await this.#privileges.request(caller, { do: 'enable', strict: strict ?? (!isOn || isStrict) });
  }

  async users(
    caller: Caller,
  ): Promise<Iterable<{ name: string; roles: readonly string[]; hasPassword: boolean }>> {
    await this.#privileges.requireRoot(caller, 'list-users');
    const { users } = this.#machine.access;
    return listOf(users, [...users.keys()].sort(), (name, { password, roles }) => ({
      name,
      roles,
      hasPassword: password !== null,
    }));
  }

  /** Needs the root role, except that a user who authenticated by password may change that password. */
  async setUser(
    caller: Caller,
    { name, password: given, roles, when, isAnyLength = false }: UserChange,
  ): Promise<void> {
    const isHashed = typeof given === 'object' && given !== null;
    const password = isHashed ? given.bcrypt : given;
    // Catch up first. A lagging member may not know the caller's password yet, and would then demand the role root.
    await this.#privileges.catchUp();
    // Check early, against the state that was just reached, to avoid hashing a password in vain. The change is
    // authorised again when it is made.
    if (!isOwnPassword(await this.#privileges.userOf(caller), { name, password, roles, when }))
      await this.#privileges.requireRoot(caller, 'set-user', true);
    if (!isAnyLength && typeof password === 'string' && password.length < MIN_PASSWORD)
      // oxlint-disable-next-line typescript/only-throw-error -- each API maps refusals to its own errors
      throw refusal('invalid_request', `a password must have at least ${MIN_PASSWORD} characters`);
    if (typeof password === 'string' && isGarbled(password))
      // oxlint-disable-next-line typescript/only-throw-error -- each API maps refusals to its own errors
      throw refusal(
        'invalid_request',
        'a password must be valid UTF-8 without U+FFFD, or other passwords would match it',
      );
    const hashed =
      typeof password === 'string' && !isHashed ? await this.#hash(caller, name, password) : password;
    await this.#privileges.request(caller, {
      do: 'set-user',
      name,
      ...(hashed === undefined ? {} : { password: hashed }),
      ...(roles === undefined ? {} : { roles: [...roles] }),
      ...(when === undefined ? {} : { when }),
    });
  }

  /**
   * Changes one role of a user or one permission of a role, without overwriting concurrent changes to the other roles
   * or permissions.
   */
  async setOne(
    caller: Caller,
    change: Extract<AccessChange, { do: 'set-user-role' | 'set-permission' }>,
  ): Promise<void> {
    await this.#change(caller, change);
  }

  async deleteUser(caller: Caller, name: string): Promise<void> {
    await this.#change(caller, { do: 'delete-user', name });
  }

  /** All roles except root. */
  async roles(caller: Caller): Promise<Iterable<{ name: string; permissions: readonly PermissionText[] }>> {
    await this.#privileges.requireRoot(caller, 'list-roles');
    const { roles } = this.#machine.access;
    const names = [...roles.keys()].filter((name) => name !== ROOT).sort();
    return listOf(roles, names, (name, { permissions }) => ({ name, permissions }));
  }

  async setRole(
    caller: Caller,
    change: Omit<Extract<AccessChange, { do: 'set-role' }>, 'do'>,
  ): Promise<void> {
    if (change.name === ROOT)
      // oxlint-disable-next-line typescript/only-throw-error -- each API maps refusals to its own errors
      throw refusal('already_exists', `the role ${ROOT} always allows everything, and cannot be changed`);
    await this.#change(caller, { do: 'set-role', ...change });
  }

  /** Creates or deletes the root role, as etcd clients do before they use it. Its permissions are ignored. */
  async declareRoot(caller: Caller, isThere: boolean): Promise<void> {
    await this.#change(
      caller,
      isThere ? { do: 'set-role', name: ROOT, permissions: [] } : { do: 'delete-role', name: ROOT },
    );
  }

  async deleteRole(caller: Caller, name: string): Promise<void> {
    if (name === ROOT)
      // oxlint-disable-next-line typescript/only-throw-error -- each API maps refusals to its own errors
      throw refusal('role_not_found', `the role ${ROOT} cannot be deleted`);
    await this.#change(caller, { do: 'delete-role', name });
  }

  async tokens(
    caller: Caller,
  ): Promise<Iterable<{ id: string; user: string; note: string; leftMs: number | null }>> {
    await this.#privileges.requireRoot(caller, 'list-tokens');
    const { access, logTime } = this.#machine;
    return listOf(access.tokens, [...access.tokens.keys()], (id, { user, note, endsAt }) => {
      return { id, user, note, leftMs: endsAt === null ? null : Math.max(0, Math.round(endsAt - logTime)) };
    });
  }

  /** Resolves to the token. Only its hash is stored, so it cannot be shown again. */
  async createToken(caller: Caller, { user, ttlMs, note }: NewToken): Promise<{ id: string; token: string }> {
    await this.#privileges.requireRoot(caller, 'add-token');
    return await this.#addToken(caller, { user, ttlMs, note });
  }

  /** Issues a token for a user who authenticates by password. Resolves with null if the authentication fails. */
  async login(caller: Caller, ttlMs: number): Promise<string | null> {
    const user = await this.#privileges.logIn(caller);
    if (user === null) return null;
    const password = this.#machine.access.users.get(user)?.password ?? '';
    return (await this.#addToken(caller, { user, ttlMs, note: 'login' }, password)).token;
  }

  async #addToken(
    caller: Caller,
    { user, ttlMs, note }: NewToken,
    password?: string,
  ): Promise<{ id: string; token: string }> {
    const id = this.#randomBytes(TOKEN_ID_BYTES).toString('hex');
    const secret = this.#randomBytes(SECRET_BYTES).toString('base64url');
    const hash = hashOfSecret(secret);
    await this.#privileges.request(caller, { do: 'add-token', id, user, hash, ttlMs, note, password });
    return { id, token: `${id}.${secret}` };
  }

  async deleteToken(caller: Caller, id: string): Promise<void> {
    await this.#change(caller, { do: 'delete-token', id });
  }

  async #change(caller: Caller, change: AccessChange): Promise<void> {
    await this.#privileges.requireRoot(caller, change.do);
    await this.#privileges.request(caller, change);
  }

  async #hash(caller: Caller, name: string, password: string): Promise<string> {
    try {
      return await this.#privileges.passwords.hash(password, this.#randomBytes(SALT_BYTES), [
        addressOf(caller),
        name,
      ]);
    } catch (error) {
      throw error instanceof TooManyPasswords ? refusal('busy', error.message) : error;
    }
  }

  #randomBytes(bytes: number): Buffer {
    const numbers = Uint32Array.from({ length: Math.ceil(bytes / 4) }, () => this.#random.uint32());
    return Buffer.from(numbers.buffer, 0, bytes);
  }
}

/** Lists the values as they are now, but builds each item only when it is read, because a client may read slowly. */
function listOf<Value, Item>(
  all: ReadonlyMap<string, Value>,
  names: readonly string[],
  itemOf: (name: string, value: Value) => Item,
): Iterable<Item> {
  const values = names.map((name) => all.get(name) as Value);
  return {
    *[Symbol.iterator]() {
      for (const [at, name] of names.entries()) yield itemOf(name, values[at] as Value);
    },
  };
}
