import { z } from '@hono/zod-openapi';

import { encoding } from '../shared/schemas.ts';

const name = z
  .string()
  .regex(
    /^[^\s:/\p{C}](?:[^:/\p{C}]{0,126}[^\s:/\p{C}])?$/u,
    'expected 1 to 128 characters without colon and slash',
  );

export const accessAnswer = z
  .object({
    enabled: z.boolean().openapi({ description: 'Whether requests need an authorized user.' }),
    strict: z.boolean().optional().openapi({ description: 'True while the strict rules apply.' }),
    user: z
      .string()
      .nullable()
      .openapi({ description: 'The user who sent this request; null if anonymous.' }),
  })
  .openapi('Access');

export const accessBody = z
  .strictObject({
    enabled: z.boolean(),
    strict: z.boolean().optional().openapi({
      description:
        'Whether compacting, and listing and renewing leases, need rights. Default: true, or unchanged if access control is on already.',
    }),
  })
  .refine(({ enabled, strict }) => enabled || strict === undefined, 'strict needs enabled to be true')
  .openapi('AccessChange');

const user = z.object({
  name: z.string(),
  roles: z.array(z.string()),
  hasPassword: z
    .boolean()
    .openapi({ description: 'A user without one authenticates by token or certificate.' }),
});
export const userList = z.object({ users: z.array(user) }).openapi('Users');

const when = z.enum(['new', 'there']).optional().openapi({
  description: 'new: fail if it exists. there: fail if it does not. Default: create or change.',
});

export const userBody = z
  .strictObject({
    name,
    password: z.string().max(1_000).nullable().optional().openapi({
      description: 'At least 8 characters. null: the user has none. Default: unchanged.',
    }),
    roles: z.array(z.string()).max(1_000).optional().openapi({
      description: 'All roles of the user; `root` may do everything. Default: unchanged.',
    }),
    when,
  })
  .openapi('UserChange', { example: { name: 'alice', password: 'correct horse', roles: ['app'] } });

export const permission = z
  .strictObject({
    key: z.string().optional().openapi({ description: 'A single key.' }),
    prefix: z.string().optional().openapi({ description: 'All keys with this prefix; "" is every key.' }),
    from: z.string().optional(),
    to: z.string().optional().openapi({ description: 'Exclusive.' }),
    keyEncoding: encoding.default('utf8'),
    access: z.enum(['read', 'write', 'readwrite']),
  })
  .openapi('Permission', { example: { prefix: 'app/', access: 'readwrite' } });

const role = z.object({ name: z.string(), permissions: z.array(permission) });
export const roleList = z.object({ roles: z.array(role) }).openapi('Roles');

export const roleBody = z
  .strictObject({ name, permissions: z.array(permission).max(10_000), when })
  .openapi('RoleChange', {
    example: { name: 'app', permissions: [{ prefix: 'app/', access: 'readwrite' }] },
  });

const token = z.object({
  id: z.string(),
  user: z.string(),
  note: z.string(),
  leftMs: z.number().nullable().openapi({ description: 'Time until it expires; null: never.' }),
});
export const tokenList = z.object({ tokens: z.array(token) }).openapi('Tokens');

export const tokenBody = z
  .strictObject({
    user: z.string(),
    ttlMs: z.number().min(1).max(Number.MAX_SAFE_INTEGER).nullable().default(null).openapi({
      description: 'Time to live, counted only while the cluster runs; null: the token never expires.',
    }),
    note: z.string().max(1_000).default('').openapi({ description: 'The purpose of the token.' }),
  })
  .openapi('NewToken', { example: { user: 'app', ttlMs: 7_776_000_000, note: 'web servers' } });

export const tokenAnswer = z
  .object({
    id: z.string(),
    token: z.string().openapi({ description: 'Shown only now. Send it as `Authorization: Bearer …`.' }),
  })
  .openapi('NewTokenAnswer');

export function nameParameter(what: string): z.ZodObject {
  return z.object({ name: z.string().openapi({ param: { name: 'name', in: 'path' }, description: what }) });
}

export const doneAnswer = z.object({ succeeded: z.literal(true) }).openapi('Done');
