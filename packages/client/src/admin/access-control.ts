import { invalidArgument } from '../errors.ts';
import { CALL_RULES, checkCallOptions, type CallOptions, type Settings } from '../options.ts';
import { ANY, FLAG, optionsCheck } from '../system/check-options.ts';
import { isGarbled } from '../util/byte-strings.ts';
import { JsonApi, type JsonCall } from './http/json-api.ts';
import type { JsonFields } from './http/json-fields.ts';

export interface AccessStatus {
  /** Whether requests need an authenticated user with the matching permission. */
  readonly enabled: boolean;
  /** True while the strict rules apply; see {@link AccessControl.enable}. */
  readonly strict?: boolean;
  /**
   * The user that the cluster authenticated this client as; null if it is unauthenticated or access
   * control is off.
   */
  readonly user: string | null;
}

export interface User {
  readonly name: string;
  readonly roles: readonly string[];
  readonly hasPassword: boolean;
}

export interface UserOptions extends CallOptions {
  /**
   * The password, with at least 8 characters. With null, the user has no password and uses tokens or certificates. By
   * default the password is unchanged, and a new user has none.
   */
  readonly password?: string | null | undefined;
  /** All of the user's roles; `root` may do everything. Default: unchanged. */
  readonly roles?: readonly string[] | undefined;
  /**
   * With `new`, the call fails if the user already exists. With `there`, it fails if the user does not exist. By
   * default, both cases are accepted.
   */
  readonly when?: 'new' | 'there' | undefined;
}

export type AccessRight = 'read' | 'write' | 'readwrite';

/**
 * A role's permission on one key, on all keys that begin with `prefix`, or on the keys from `from`
 * up to but excluding `to`.
 */
export interface Permission {
  readonly key?: string | undefined;
  readonly prefix?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /** Default `utf8`. */
  readonly keyEncoding?: 'utf8' | 'base64' | undefined;
  readonly access: AccessRight;
}

export interface Role {
  readonly name: string;
  readonly permissions: readonly Permission[];
}

export interface RoleOptions extends CallOptions {
  readonly when?: 'new' | 'there' | undefined;
}

export interface TokenOptions extends CallOptions {
  /** The token expires after this many milliseconds of cluster uptime. Default: never. */
  readonly ttlMs?: number | undefined;
  /** A description of the token's purpose. */
  readonly note?: string | undefined;
}

export interface NewToken {
  readonly id: string;
  /** The secret. It is returned only once: the cluster does not store it. */
  readonly token: string;
}

export interface Token {
  readonly id: string;
  readonly user: string;
  readonly note: string;
  readonly leftMs: number | null;
}

const checkEnableOptions = optionsCheck<NonNullable<Parameters<AccessControl['enable']>[0]>>({
  ...CALL_RULES,
  strict: FLAG,
});
const checkUserOptions = optionsCheck<UserOptions>({ ...CALL_RULES, password: ANY, roles: ANY, when: ANY });
const checkRoleOptions = optionsCheck<RoleOptions>({ ...CALL_RULES, when: ANY });
const checkTokenOptions = optionsCheck<TokenOptions>({ ...CALL_RULES, ttlMs: ANY, note: ANY });

/**
 * Manages users, roles and tokens. Once access control is on, every method except {@link status} needs the role `root`.
 * The one exception is that users may change their own password, for which they must give the old password.
 */
export class AccessControl {
  readonly #api: JsonApi;

  /** @internal `end` is aborted when the client is closed. */
  constructor(settings: Settings, end: AbortSignal) {
    this.#api = new JsonApi(settings, end, 'access control');
  }

  async status(options: CallOptions = {}): Promise<AccessStatus> {
    checkCallOptions('access.status', options);
    return statusIn(await this.#request({ method: 'GET', path: 'access' }, options));
  }

  /**
   * Turns access control on. Fails with `root_required` if no user would be able to turn it off again, and
   * with `invalid_request` if the members use neither a secret nor TLS between them.
   *
   * With `strict`, compacting needs the role `root`. Renewing a lease then needs write permission for its keys, and
   * listing leases needs read permission for their keys. `strict` defaults to true, unless access control is on
   * already, in which case the cluster keeps its rules.
   */
  async enable(options: CallOptions & { readonly strict?: boolean | undefined } = {}): Promise<AccessStatus> {
    checkEnableOptions('access.enable', options);
    return statusIn(
      await this.#request(
        { method: 'POST', path: 'access', body: { enabled: true, strict: options.strict } },
        options,
      ),
    );
  }

  async disable(options: CallOptions = {}): Promise<AccessStatus> {
    checkCallOptions('access.disable', options);
    return statusIn(
      await this.#request({ method: 'POST', path: 'access', body: { enabled: false } }, options),
    );
  }

  async users(options: CallOptions = {}): Promise<readonly User[]> {
    checkCallOptions('access.users', options);
    const answer = await this.#request({ method: 'GET', path: 'users' }, options);
    return answer.objects('users', 'a user').map((user) => ({
      name: user.text('name'),
      roles: user.texts('roles'),
      hasPassword: user.flag('hasPassword'),
    }));
  }

  /** Creates or changes a user. */
  async setUser(name: string, options: UserOptions = {}): Promise<void> {
    checkUserOptions('access.setUser', options);
    const { password, roles, when } = options;
    if (isGarbled(password ?? ''))
      throw invalidArgument(
        'a password must not have U+FFFD or a lone surrogate, since other passwords would match it',
      );
    await this.#request({ method: 'POST', path: 'users', body: { name, password, roles, when } }, options);
  }

  /** Deletes a user with its tokens. */
  async deleteUser(name: string, options: CallOptions = {}): Promise<void> {
    checkCallOptions('access.deleteUser', options);
    await this.#request({ method: 'DELETE', path: `users/${encodeURIComponent(name)}` }, options);
  }

  /** All roles but `root`. */
  async roles(options: CallOptions = {}): Promise<readonly Role[]> {
    checkCallOptions('access.roles', options);
    const answer = await this.#request({ method: 'GET', path: 'roles' }, options);
    return answer.objects('roles', 'a role').map((role) => ({
      name: role.text('name'),
      permissions: role.objects('permissions', 'a permission').map(permissionIn),
    }));
  }

  /** Creates a role, or replaces all of its permissions. */
  async setRole(name: string, permissions: readonly Permission[], options: RoleOptions = {}): Promise<void> {
    checkRoleOptions('access.setRole', options);
    const { when } = options;
    await this.#request({ method: 'POST', path: 'roles', body: { name, permissions, when } }, options);
  }

  async deleteRole(name: string, options: CallOptions = {}): Promise<void> {
    checkCallOptions('access.deleteRole', options);
    await this.#request({ method: 'DELETE', path: `roles/${encodeURIComponent(name)}` }, options);
  }

  async tokens(options: CallOptions = {}): Promise<readonly Token[]> {
    checkCallOptions('access.tokens', options);
    const answer = await this.#request({ method: 'GET', path: 'tokens' }, options);
    return answer.objects('tokens', 'a token').map((token) => ({
      id: token.text('id'),
      user: token.text('user'),
      note: token.text('note'),
      leftMs: token.wholeOrNull('leftMs'),
    }));
  }

  /** Creates a token that authenticates as `user`. */
  async createToken(user: string, options: TokenOptions = {}): Promise<NewToken> {
    checkTokenOptions('access.createToken', options);
    const { ttlMs, note } = options;
    const answer = await this.#request(
      { method: 'POST', path: 'tokens', body: { user, ttlMs, note } },
      options,
    );
    return { id: answer.text('id'), token: answer.text('token') };
  }

  async deleteToken(id: string, options: CallOptions = {}): Promise<void> {
    checkCallOptions('access.deleteToken', options);
    await this.#request({ method: 'DELETE', path: `tokens/${encodeURIComponent(id)}` }, options);
  }

  async #request(call: JsonCall, options: CallOptions): Promise<JsonFields> {
    return (await this.#api.request(call, options)).answer;
  }
}

function statusIn(answer: JsonFields): AccessStatus {
  return {
    enabled: answer.flag('enabled'),
    ...(answer.has('strict') && { strict: answer.flag('strict') }),
    user: answer.textOrNull('user'),
  };
}

function permissionIn(permission: JsonFields): Permission {
  const access = permission.oneOf('access', ['read', 'write', 'readwrite']);
  const keyEncoding = permission.oneOf('keyEncoding', ['utf8', 'base64']);
  const keys = (['key', 'prefix', 'from', 'to'] as const)
    .filter((name) => permission.has(name))
    .map((name) => [name, permission.text(name)] as const);
  return { ...(Object.fromEntries(keys) as Partial<Permission>), keyEncoding, access };
}
