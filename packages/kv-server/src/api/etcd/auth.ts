import { ROOT } from '../../machine/access/access.ts';
import type { PermissionText } from '../../machine/access/changes.ts';
import { byStart, Permission } from '../../machine/access/permission.ts';
import type { Accounts, BcryptHash } from '../../service/auth/accounts.ts';
import { whyUnusable } from '../../service/auth/bcrypt.ts';
import { LazyList, type List } from '../grpc/lazy-list.ts';
import type { Message } from '../grpc/message-type.ts';
import { unary, type CallContext, type Method } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { asEtcd } from './cluster.ts';
import { etcdError } from './errors.ts';
import * as messages from './messages.ts';
import { permissionTextOf, rangeTextOf } from './permissions.ts';
import type { EtcdStore } from './store.ts';

/** Lifetime of a token. Clients log in again automatically. */
const TOKEN_MS = 3_600_000;

const { PERMISSION } = messages;

/** The methods of `etcdserverpb.Auth`. */
export function authMethods(store: EtcdStore, accounts: Accounts): Readonly<Record<string, Method>> {
  const auth = new EtcdAuth(store, accounts);
  const { named, nothing, onlyHeader, rolesResponse } = messages;
  const done = { header: undefined };
  const header = <Answer extends object>(answer: Answer): Answer & { header: messages.Header } => ({
    ...answer,
    header: store.header(),
  });
  const change =
    <Request>(run: (request: Request, call: CallContext) => Promise<void>) =>
    async (request: Request, call: CallContext) => {
      await asEtcd(store, call, () => run(request, call));
      return header(done);
    };
  return {
    AuthEnable: unary(
      nothing,
      onlyHeader,
      change((_, call) => auth.enable(call)),
    ),
    AuthDisable: unary(
      nothing,
      onlyHeader,
      change((_, { caller }) => accounts.enable(caller, false)),
    ),
    AuthStatus: unary(nothing, messages.authStatusResponse, async (_, call) => {
      await asEtcd(store, call, () => store.service.privileges.requireCurrent());
      const { isOn, revision } = store.machine.access;
      return header({ enabled: isOn, authRevision: revision + 1 });
    }),
    Authenticate: unary(messages.credentials, messages.authenticateResponse, async (request, call) =>
      header({
        // The login waits for a leader even if the call requires one. The Go client logs in with the headers of the
        // watch that it is reopening, and it cancels that watch if the login fails.
        token: await asEtcd(store, { ...call, needsLeader: false }, () =>
          auth.login(request.name, request.password, call),
        ),
      }),
    ),
    UserAdd: unary(
      messages.userAddRequest,
      onlyHeader,
      change((request, call) => auth.addUser(request, call)),
    ),
    UserGet: unary(named, rolesResponse, async ({ name }, call) =>
      header({ roles: await asEtcd(store, call, () => auth.rolesOf(name, call)) }),
    ),
    UserList: unary(nothing, messages.usersResponse, async (_, call) =>
      header({ users: await asEtcd(store, call, () => auth.users(call)) }),
    ),
    UserDelete: unary(
      named,
      onlyHeader,
      change(({ name }, { caller }) => accounts.deleteUser(caller, name)),
    ),
    UserChangePassword: unary(
      messages.credentials,
      onlyHeader,
      change((request, { caller }) =>
        accounts.setUser(caller, {
          name: request.name,
          password: passwordIn(request),
          when: 'there',
          isAnyLength: true,
        }),
      ),
    ),
    UserGrantRole: unary(
      messages.userGrantRequest,
      onlyHeader,
      change(({ user, role }, call) => auth.grantRole(user, role, call)),
    ),
    UserRevokeRole: unary(
      messages.userRevokeRequest,
      onlyHeader,
      change(({ name, role }, call) => auth.revokeRole(name, role, call)),
    ),
    RoleAdd: unary(
      named,
      onlyHeader,
      change(({ name }, call) => auth.addRole(name, call)),
    ),
    RoleGet: unary(messages.roleRequest, messages.roleGetResponse, async ({ role }, call) =>
      header({ perm: await asEtcd(store, call, () => auth.permissionsOf(role, call)) }),
    ),
    RoleList: unary(nothing, rolesResponse, async (_, call) =>
      header({ roles: await asEtcd(store, call, () => auth.roles(call)) }),
    ),
    RoleDelete: unary(
      messages.roleRequest,
      onlyHeader,
      change(({ role }, call) => auth.deleteRole(role, call)),
    ),
    RoleGrantPermission: unary(
      messages.roleGrantRequest,
      onlyHeader,
      change(({ name, perm }, call) => auth.grant(name, perm, call)),
    ),
    RoleRevokePermission: unary(
      messages.roleRevokeRequest,
      onlyHeader,
      change(({ role, key, range_end }, call) => auth.revoke(role, key, range_end, call)),
    ),
  };
}

/**
 * Users and roles with etcd's semantics. The role `root` always exists in this store, but etcd's clients see it only
 * after they have added it or after it has been granted to a user.
 */
class EtcdAuth {
  readonly #store: EtcdStore;
  readonly #accounts: Accounts;

  constructor(store: EtcdStore, accounts: Accounts) {
    this.#store = store;
    this.#accounts = accounts;
  }

  async enable({ caller }: CallContext): Promise<void> {
    await this.#store.service.privileges.catchUp();
    const { access } = this.#store.machine;
    if (access.isOn) return;
    const root = access.users.get(ROOT);
    if (root === undefined) throw etcdError('failedPrecondition', 'root user does not exist');
    if (!root.roles.includes(ROOT))
      throw etcdError('failedPrecondition', 'root user does not have root role');
    await this.#accounts.enable(caller, true);
  }

  async login(name: string, password: string, { caller }: CallContext): Promise<string> {
    const { privileges } = this.#store.service;
    await privileges.catchUp();
    // A client that is told "not enabled" continues without a token, and would be refused a moment later.
    // oxlint-disable-next-line typescript/only-throw-error -- `asEtcd` retries this refusal
    if (privileges.guard.whyClosed !== null) throw privileges.guard.whyClosed;
    if (!this.#store.machine.access.isOn)
      throw etcdError('failedPrecondition', 'authentication is not enabled');
    const token = await this.#accounts.login({ ...caller, credentials: [name, password] }, TOKEN_MS);
    if (token !== null) return token;
    throw etcdError('invalidArgument', 'authentication failed, invalid user ID or password');
  }

  async addUser(
    request: Message<typeof messages.userAddRequest.fields>,
    { caller }: CallContext,
  ): Promise<void> {
    const { name, options } = request;
    if (name === '') throw etcdError('invalidArgument', 'user name is empty');
    await this.#named(
      'user name already exists',
      this.#accounts.setUser(caller, {
        name,
        password: options?.no_password === true ? null : passwordIn(request),
        when: 'new',
        isAnyLength: true,
      }),
    );
  }

  /** Users may read their own roles. Reading the roles of another user requires root. */
  async rolesOf(name: string, call: CallContext): Promise<readonly string[]> {
    const { privileges } = this.#store.service;
    await privileges.catchUp();
    if ((await privileges.userOf(call.caller)) !== name)
      await privileges.requireRoot(call.caller, 'show-user', true);
    return this.#user(name).roles;
  }

  async users({ caller, gate }: CallContext): Promise<readonly string[]> {
    await this.#store.service.privileges.catchUp();
    await gate?.beginList();
    return Array.from(await this.#accounts.users(caller), ({ name }) => name);
  }

  async grantRole(name: string, role: string, { caller }: CallContext): Promise<void> {
    await this.#mayChange(caller);
    this.#user(name);
    if (role !== ROOT) this.#role(role);
    await this.#accounts.setOne(caller, { do: 'set-user-role', name, role, has: true });
  }

  async revokeRole(name: string, role: string, { caller }: CallContext): Promise<void> {
    await this.#mayChange(caller);
    const { roles } = this.#user(name);
    if (!roles.includes(role)) throw etcdError('failedPrecondition', 'role is not granted to the user');
    await this.#accounts.setOne(caller, { do: 'set-user-role', name, role, has: false });
  }

  async roles({ caller, gate }: CallContext): Promise<readonly string[]> {
    await this.#store.service.privileges.catchUp();
    await gate?.beginList();
    const names = Array.from(await this.#accounts.roles(caller), ({ name }) => name);
    return this.#isRootSeen ? [...names, ROOT].sort() : names;
  }

  async addRole(name: string, { caller }: CallContext): Promise<void> {
    if (name === '') throw etcdError('invalidArgument', 'role name is empty');
    await this.#mayChange(caller);
    if (name === ROOT && !this.#isRootSeen) return await this.#accounts.declareRoot(caller, true);
    await this.#named(
      'role name already exists',
      this.#accounts.setRole(caller, { name, when: 'new', permissions: [] }),
    );
  }

  async deleteRole(name: string, { caller }: CallContext): Promise<void> {
    await this.#mayChange(caller);
    if (name !== ROOT) return await this.#accounts.deleteRole(caller, name);
    const { access } = this.#store.machine;
    if (access.isOn) throw etcdError('invalidArgument', 'invalid auth management');
    if (!this.#isRootSeen) throw etcdError('failedPrecondition', 'role name not found');
    if (access.roles.has(ROOT)) return await this.#accounts.declareRoot(caller, false);
    for (const [user, { roles }] of access.users)
      if (roles.includes(ROOT))
        await this.#accounts.setOne(caller, { do: 'set-user-role', name: user, role: ROOT, has: false });
  }

  async permissionsOf(name: string, { caller, gate }: CallContext): Promise<List<messages.Permission>> {
    const { privileges } = this.#store.service;
    await privileges.catchUp();
    await gate?.beginList();
    const user = await privileges.userOf(caller);
    const isOwn = user !== null && this.#store.machine.access.users.get(user)?.roles.includes(name) === true;
    if (!isOwn) await privileges.requireRoot(caller, 'show-role', true);
    const permissions = this.#role(name);
    if (name === ROOT) return [permissionOf(EVERYTHING)];
    const sorted = permissions.toSorted(byStart);
    // A role may take many megabytes, so its keys are copied only as the client reads them.
    return sorted.length === 0
      ? []
      : new LazyList(sorted.length, (at) => permissionOf(sorted[at] as Permission));
  }

  async grant(name: string, wanted: messages.Permission | undefined, { caller }: CallContext): Promise<void> {
    await this.#mayChange(caller);
    const permission = permissionTextOf(wanted ?? {});
    this.#role(name);
    await this.#accounts.setOne(caller, { do: 'set-permission', name, permission });
  }

  async revoke(name: string, key: Uint8Array, end: Uint8Array, { caller }: CallContext): Promise<void> {
    await this.#mayChange(caller);
    const permission = { ...rangeTextOf(key, end), read: false, write: false };
    const revoked = new Permission(permission);
    if (!this.#role(name).some((each) => each.hasRangeOf(revoked)))
      throw etcdError('failedPrecondition', 'permission is not granted to the role');
    await this.#accounts.setOne(caller, { do: 'set-permission', name, permission });
  }

  /**
   * Catches up with the leader and requires root. The checks that precede a change then see the current state, and
   * reveal nothing to other users.
   */
  async #mayChange(caller: CallContext['caller']): Promise<void> {
    const { privileges } = this.#store.service;
    await privileges.catchUp();
    await privileges.requireRoot(caller, 'change-access');
  }

  get #isRootSeen(): boolean {
    const { access } = this.#store.machine;
    return access.roles.has(ROOT) || access.roots.size > 0;
  }

  #user(name: string): { readonly roles: readonly string[] } {
    const user = this.#store.machine.access.users.get(name);
    if (user === undefined) throw etcdError('failedPrecondition', 'user name not found');
    return user;
  }

  #role(name: string): readonly Permission[] {
    const permissions =
      this.#store.machine.access.roles.get(name)?.permissions ??
      (name === ROOT && this.#isRootSeen ? [] : undefined);
    if (permissions === undefined) throw etcdError('failedPrecondition', 'role name not found');
    return permissions;
  }

  /**
   * Converts an `already_exists` error to an etcd error with `text`, because etcd has a separate error for each kind of
   * object.
   */
  async #named(text: string, change: Promise<void>): Promise<void> {
    await change.catch((error: unknown) => {
      const exists = (error as { readonly code?: string }).code === 'already_exists';
      throw exists ? etcdError('failedPrecondition', text) : error;
    });
  }
}

const NOTHING = new Uint8Array(0);
const EVERYTHING: PermissionText = { key: '', end: '', read: true, write: true };

/** `hashedPassword` is a bcrypt hash in base64. As in etcd, a plain password takes precedence over the hash. */
function passwordIn({
  password,
  hashedPassword,
}: Message<typeof messages.credentials.fields>): string | BcryptHash {
  if (password !== '' || hashedPassword === '') return password;
  const bcrypt = Buffer.from(hashedPassword, 'base64').toString('latin1');
  const why = whyUnusable(bcrypt);
  if (why !== null) throw new GrpcError('invalidArgument', `hashedPassword: ${why}`);
  return { bcrypt };
}

function permissionOf({ key, end, read, write }: PermissionText): messages.Permission {
  const range_end = end === null ? NOTHING : end === '' ? Buffer.alloc(1) : Buffer.from(end, 'base64');
  const permType = read && write ? PERMISSION.both : write ? PERMISSION.write : PERMISSION.read;
  return { permType, key: Buffer.from(key, 'base64'), range_end };
}
