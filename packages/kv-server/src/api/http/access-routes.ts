import type { RouteConfig } from '@hono/zod-openapi';
import { endOf, type KeyRange } from '@seaworthy/client/wire';
import type { Context } from 'hono';
import type { z } from 'zod';

import type { RequestMemory } from '../../admission/request-memory.ts';
import { Semaphore } from '../../admission/semaphore.ts';
import type { PermissionText } from '../../machine/access/changes.ts';
import type { Accounts } from '../../service/auth/accounts.ts';
import type { Caller } from '../../service/auth/caller.ts';
import { checked, parseJson } from '../shared/input.ts';
import { listText } from '../shared/json-text.ts';
import { rangeOf, refuseBoth } from '../shared/key-range.ts';
import { fromBytes, toBytes } from '../shared/values.ts';
import * as schemas from './access-schemas.ts';
import { callerIn, refused } from './dispatch.ts';
import { HttpError, type HttpErrorCode } from './http-error.ts';
import { jsonResponse } from './json-response.ts';
import { readBody } from './read-body.ts';
import type { Router } from './router.ts';

const MAX_BODY_BYTES = 1_048_576;
const ACCESS_ERRORS = ['unauthenticated', 'permission_denied', 'not_leader', 'upgrade_incomplete'] as const;
const CHANGE_ERRORS = [
  ...ACCESS_ERRORS,
  'root_required',
  'quota_exceeded',
  'outcome_unknown',
  'frame_too_large',
] as const;

type Permission = z.infer<typeof schemas.permission>;

/** The routes of access control: users, roles and tokens. Any node accepts them. */
export function addAccessRoutes(router: Router, accounts: Accounts, memory: RequestMemory): void {
  const route = (
    method: 'get' | 'post' | 'delete',
    path: string,
    summary: string,
    errors: readonly HttpErrorCode[],
    details: Pick<RouteConfig, 'request' | 'responses'>,
    answer: (caller: Caller, context: Context) => Promise<unknown>,
  ): void =>
    router.add({ method, path, summary, errors, ...details }, async (context) =>
      jsonResponse(await answer(callerIn(context), context).catch(refused), (bytes) =>
        memory.throttle(bytes),
      ),
    );
  // A parsed body takes several times the memory that was reserved for its bytes, so large bodies take turns.
  const parsed = Semaphore.of(() => MAX_BODY_BYTES);
  const withBody = async <Schema extends z.ZodType, Result>(
    context: Context,
    schema: Schema,
    act: (body: z.infer<Schema>) => Promise<Result>,
  ): Promise<Result> => {
    const body = await readBody(context, MAX_BODY_BYTES, memory);
    await parsed.acquire(body.bytes.length);
    try {
      return await act(checked(schema, parseJson(body.bytes), 'body'));
    } finally {
      parsed.release(body.bytes.length);
      body.free();
    }
  };
  const body = (schema: z.ZodType): Pick<RouteConfig, 'request'> => ({
    request: { body: { required: true, content: { 'application/json': { schema } } } },
  });
  const show = (caller: Caller): Promise<unknown> => accounts.show(caller);
  route(
    'get',
    '/v1/access',
    'Whether access control is on, and who you are',
    ACCESS_ERRORS,
    ok(schemas.accessAnswer),
    show,
  );
  route(
    'post',
    '/v1/access',
    'Turn access control on or off',
    CHANGE_ERRORS,
    { ...body(schemas.accessBody), ...ok(schemas.accessAnswer) },
    async (caller, context) => {
      await withBody(context, schemas.accessBody, ({ enabled, strict }) =>
        accounts.enable(caller, enabled, strict),
      );
      return await show(caller);
    },
  );

  const users = async (caller: Caller): Promise<unknown> => ({
    users: listText(await accounts.users(caller), (user) => user),
  });
  route('get', '/v1/users', 'List the users', ACCESS_ERRORS, ok(schemas.userList), users);
  route(
    'post',
    '/v1/users',
    'Create or change a user',
    [...CHANGE_ERRORS, 'already_exists', 'user_not_found', 'role_not_found'],
    { ...body(schemas.userBody), ...ok(DONE) },
    async (caller, context) => {
      await withBody(context, schemas.userBody, (user) => accounts.setUser(caller, user));
      return SUCCEEDED;
    },
  );
  route(
    'delete',
    '/v1/users/{name}',
    'Delete a user with its tokens',
    [...CHANGE_ERRORS, 'user_not_found'],
    { request: { params: schemas.nameParameter('Name of the user') }, ...ok(DONE) },
    async (caller, context) => {
      await accounts.deleteUser(caller, nameIn(context));
      return SUCCEEDED;
    },
  );

  route('get', '/v1/roles', 'List the roles', ACCESS_ERRORS, ok(schemas.roleList), async (caller) => ({
    roles: listText(await accounts.roles(caller), ({ name, permissions }) => {
      return { name, permissions: listText(permissions, permissionOut) };
    }),
  }));
  route(
    'post',
    '/v1/roles',
    'Create a role, or replace its permissions',
    [...CHANGE_ERRORS, 'already_exists', 'role_not_found'],
    { ...body(schemas.roleBody), ...ok(DONE) },
    async (caller, context) => {
      await withBody(context, schemas.roleBody, ({ permissions, ...role }) =>
        accounts.setRole(caller, { ...role, permissions: permissions.map(permissionIn) }),
      );
      return SUCCEEDED;
    },
  );
  route(
    'delete',
    '/v1/roles/{name}',
    'Delete a role, and revoke it from all users',
    [...CHANGE_ERRORS, 'role_not_found'],
    { request: { params: schemas.nameParameter('Name of the role') }, ...ok(DONE) },
    async (caller, context) => {
      await accounts.deleteRole(caller, nameIn(context));
      return SUCCEEDED;
    },
  );

  const tokens = async (caller: Caller): Promise<unknown> => ({
    tokens: listText(await accounts.tokens(caller), (token) => token),
  });
  route('get', '/v1/tokens', 'List the tokens', ACCESS_ERRORS, ok(schemas.tokenList), tokens);
  route(
    'post',
    '/v1/tokens',
    'Create a token that authenticates as a user',
    [...CHANGE_ERRORS, 'user_not_found'],
    { ...body(schemas.tokenBody), ...ok(schemas.tokenAnswer) },
    async (caller, context) =>
      await withBody(context, schemas.tokenBody, (token) => accounts.createToken(caller, token)),
  );
  route(
    'delete',
    '/v1/tokens/{name}',
    'Revoke a token',
    [...CHANGE_ERRORS, 'token_not_found'],
    { request: { params: schemas.nameParameter('Id of the token') }, ...ok(DONE) },
    async (caller, context) => {
      await accounts.deleteToken(caller, nameIn(context));
      return SUCCEEDED;
    },
  );
}

const DONE = schemas.doneAnswer;
const SUCCEEDED = { succeeded: true };

function ok(schema: z.ZodType): Pick<RouteConfig, 'responses'> {
  return { responses: { 200: { description: 'Done', content: { 'application/json': { schema } } } } };
}

function nameIn({ req }: Context): string {
  return req.param('name') ?? '';
}

function permissionIn({ access, keyEncoding, key, ...parts }: Permission): PermissionText {
  const { prefix, from, to } = parts;
  refuseBoth(key, prefix, from, to);
  if ((key ?? prefix ?? from ?? to) === undefined)
    throw new HttpError(
      'invalid_request',
      'a permission needs `key`, `prefix`, `from` or `to`; the prefix "" is every key',
    );
  // Refuse an empty `to`. It would mean an unbounded range, so an unset variable in a script would grant access to
  // every key.
  if (to === '')
    throw new HttpError(
      'invalid_request',
      'a permission has an empty `to`; leave it out for all keys from `from` on',
    );
  const bytes = (name: string, text: string | undefined): Uint8Array | undefined =>
    text === undefined ? undefined : toBytes(name, text, keyEncoding);
  const single = bytes('key', key);
  const range: KeyRange =
    single === undefined
      ? rangeOf({ prefix: bytes('prefix', prefix), from: bytes('from', from), to: bytes('to', to) })
      : { key: single, end: null };
  return {
    key: base64(range.key),
    end: range.end === null ? null : base64(range.end),
    read: access !== 'write',
    write: access !== 'read',
  };
}

function permissionOut({ key, end, read, write }: PermissionText): Permission {
  const access = read ? (write ? 'readwrite' : 'read') : 'write';
  const from = Buffer.from(key, 'base64');
  if (end === null) return { ...written({ key: from }), access };
  const to = Buffer.from(end, 'base64');
  if (Buffer.from(endOf(from)).equals(to)) return { ...written({ prefix: from }), access };
  return { ...written(to.length === 0 ? { from } : { from, to }), access };
}

/** Encodes the keys as UTF-8. If any key is not valid UTF-8, all keys are encoded as base64. */
function written(keys: Readonly<Record<string, Buffer>>): Omit<Permission, 'access'> {
  const isText = Object.values(keys).every((key) => fromBytes(key, 'utf8').encoding === 'utf8');
  const keyEncoding = isText ? 'utf8' : 'base64';
  const texts = Object.entries(keys).map(([name, key]) => [name, key.toString(keyEncoding)]);
  return { ...(Object.fromEntries(texts) as Partial<Permission>), keyEncoding };
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}
