import { Option, type Command } from 'commander';
import type { AccessRight, AccessStatus, Permission } from '../../admin/access-control.ts';
import { UsageError } from '../io.ts';
import { table } from '../output/table.ts';
import { formatDuration, timeParser } from '../times.ts';
import { callOptions, type CommandContext } from '../context.ts';

/** Adds `access`, `user`, `role` and `token`. */
export function addAccessCommands(program: Command, context: CommandContext): void {
  const access = program
    .command('access')
    .description('turn access control on or off, or show its state')
    .addHelpText(
      'after',
      '\nTo protect a cluster: create a user with the role root, then turn access control on:\n' +
        '  seaworthy user set admin --role root\n  seaworthy access on\n' +
        'From then on, use --user admin, or SEAWORTHY_TOKEN.\n' +
        'If access control is on without the strict rules, seaworthy access on --strict selects them.',
    );
  access
    .command('status')
    .description('print whether access control is on, and who you are')
    .action(async () => report(context, await context.client().access.status(callOptions(context))));
  access
    .command('on')
    .description('require a user with the matching permission for every request')
    .option(
      '--strict',
      'require rights to compact, and to list and renew leases; the default when it was off',
    )
    .option('--no-strict', 'let every user compact, and list and renew leases')
    .action(async ({ strict }: { readonly strict?: boolean }) =>
      report(context, await context.client().access.enable({ ...callOptions(context), strict })),
    );
  access
    .command('off')
    .description('allow every request without credentials')
    .action(async () => report(context, await context.client().access.disable(callOptions(context))));
  addUserCommands(program, context);
  addRoleCommands(program, context);
  addTokenCommands(program, context);
}

function report(context: CommandContext, status: AccessStatus): void {
  const { enabled, strict, user } = status;
  const rules = strict === true ? ', with the strict rules' : '';
  const who = enabled ? `${rules}; you are ${user ?? 'not logged in'}` : '; every client has full access';
  context.printer().result(`access control is ${enabled ? 'on' : 'off'}${who}`, status);
}

function addUserCommands(program: Command, context: CommandContext): void {
  const user = program.command('user').description('list and change the users of the cluster');
  user
    .command('list')
    .description('list the users with their roles')
    .action(async () => {
      const users = await context.client().access.users(callOptions(context));
      const rows = users.map(({ name, roles, hasPassword }) => {
        return [name, hasPassword ? 'yes' : 'no', roles.join(', ')];
      });
      context.printer().result(table(['user', 'password', 'roles'], rows), { users });
    });
  user
    .command('set')
    .description('create a user, or change its password or roles')
    .argument('<name>', NAME)
    .option('--role <role>', 'a role of the user, replacing the current roles; can be repeated', collect)
    .option('--no-roles', 'remove all roles from the user')
    .addOption(new Option('--password', 'prompt for a new password, or read it from standard input'))
    .option('--no-password', 'give the user no password, so that only tokens or a certificate work')
    .action(setUser(context));
  user
    .command('delete')
    .description("delete a user and the user's tokens")
    .argument('<name>', NAME)
    .action(async (name: string) => {
      await context.client().access.deleteUser(name, callOptions(context));
      context.printer().result(`deleted the user ${name}`, { name });
    });
}

interface UserFlags {
  readonly role?: readonly string[];
  readonly roles: boolean;
  readonly password?: boolean;
}

function setUser(context: CommandContext): (name: string, flags: UserFlags) => Promise<void> {
  return async (name, { role, roles: keepsRoles, password: passwordFlag }) => {
    const { access } = context.client();
    const roles = keepsRoles ? role : [];
    // A new user gets a password prompt unless --no-password was given.
    const isNew = passwordFlag === undefined && roles !== undefined && !(await exists(context, name));
    const password =
      passwordFlag === false
        ? null
        : passwordFlag === true || isNew || roles === undefined
          ? await context.newPassword(name)
          : undefined;
    // The input may be a new password, or the rest of a list that a shell's loop is reading.
    if (password === undefined && (await context.mayHaveInput?.()) === true)
      throw new UsageError(
        `the user ${name} exists, and standard input has data or is still open, so nothing was changed: add --password to read a new password from it, or close it (</dev/null) to change only the roles`,
      );
    await access.setUser(name, { ...callOptions(context), password, roles });
    const text =
      password === undefined
        ? `set the roles of the user ${name}; the password is unchanged`
        : `set the user ${name}`;
    context.printer().result(text, { name, ...(roles === undefined ? {} : { roles }) });
  };
}

async function exists(context: CommandContext, name: string): Promise<boolean> {
  const users = await context.client().access.users(callOptions(context));
  return users.some((user) => user.name === name);
}

function addRoleCommands(program: Command, context: CommandContext): void {
  const role = program.command('role').description('list and change the roles that users have');
  role
    .command('list')
    .description('list the roles with their permissions')
    .action(async () => {
      const roles = await context.client().access.roles(callOptions(context));
      const rows = roles.flatMap(({ name, permissions }) =>
        permissions.length === 0
          ? [[name, 'nothing', '']]
          : permissions.map((permission) => [name, permission.access, format(permission)]),
      );
      const all = [['root', 'everything', ''], ...rows];
      context.printer().result(table(['role', 'access', 'keys'], all), { roles });
    });
  role
    .command('set')
    .description('create a role, or replace all of its permissions')
    .argument('<name>', NAME)
    .option('--read <prefix>', 'may read keys with this prefix; can be repeated', collect)
    .option('--write <prefix>', 'may write keys with this prefix; can be repeated', collect)
    .option('--readwrite <prefix>', 'may read and write keys with this prefix; can be repeated', collect)
    .option('--read-key <key>', 'may read a single key', collect)
    .option('--write-key <key>', 'may write a single key', collect)
    .addHelpText('after', '\nThe empty prefix "" matches every key.')
    .action(async (name: string, flags: RoleFlags) => {
      const permissions = permissionsIn(flags);
      await context.client().access.setRole(name, permissions, callOptions(context));
      const what = permissions.map((each) => `${each.access} ${format(each)}`).join(', ');
      context
        .printer()
        .result(`the role ${name} may ${what === '' ? 'do nothing' : what}`, { name, permissions });
    });
  role
    .command('delete')
    .description('delete a role, and remove it from all users')
    .argument('<name>', NAME)
    .action(async (name: string) => {
      await context.client().access.deleteRole(name, callOptions(context));
      context.printer().result(`deleted the role ${name}`, { name });
    });
}

type RoleFlags = Readonly<
  Partial<Record<'read' | 'write' | 'readwrite' | 'readKey' | 'writeKey', readonly string[]>>
>;

function permissionsIn({ read, write, readwrite, readKey, writeKey }: RoleFlags): Permission[] {
  const of = (name: 'prefix' | 'key', access: AccessRight, keys: readonly string[] = []): Permission[] =>
    keys.map((key) => ({ [name]: key, access }));
  return [
    ...of('prefix', 'read', read),
    ...of('prefix', 'write', write),
    ...of('prefix', 'readwrite', readwrite),
    ...of('key', 'read', readKey),
    ...of('key', 'write', writeKey),
  ];
}

function format({ key, prefix, from, to }: Permission): string {
  if (key !== undefined) return JSON.stringify(key);
  if (prefix !== undefined) return prefix === '' ? 'all keys' : `${JSON.stringify(prefix)}…`;
  return `from ${JSON.stringify(from ?? '')}${to === undefined ? '' : ` to ${JSON.stringify(to)}`}`;
}

function addTokenCommands(program: Command, context: CommandContext): void {
  const token = program.command('token').description('manage the tokens with which programs authenticate');
  token
    .command('create')
    .description('print a new token that authenticates as a user')
    .argument('<user>')
    .option(
      '--ttl <time>',
      'time until it expires, such as 90d (default: never)',
      timeParser({ maxMs: Infinity }),
    )
    .option('--note <text>', 'a description of the token')
    .action(async (user: string, { ttl, note }: { ttl?: number; note?: string }) => {
      const options = { ...callOptions(context), ttlMs: ttl, note };
      const created = await context.client().access.createToken(user, options);
      context.printer().result(created.token, created);
    });
  token
    .command('list')
    .description('list the tokens, without their secrets')
    .action(async () => {
      const tokens = await context.client().access.tokens(callOptions(context));
      const rows = tokens.map(({ id, user, leftMs, note }) => {
        return [id, user, leftMs === null ? 'never' : `in ${formatDuration(leftMs)}`, note];
      });
      context.printer().result(table(['token', 'user', 'expires', 'note'], rows), { tokens });
    });
  token
    .command('delete')
    .description('revoke a token')
    .argument('<id>', 'as `token list` shows it')
    .action(async (id: string) => {
      await context.client().access.deleteToken(id, callOptions(context));
      context.printer().result(`revoked the token ${id}`, { id });
    });
}

const NAME = '1 to 128 characters';

function collect(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}
