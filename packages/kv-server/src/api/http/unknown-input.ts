/*
 * Refuses the parts of a request that its route would not read. A write that ignored `?ifAbsent=true` would overwrite
 * the key, and one that ignored `?ttl=5` would keep it for ever.
 */
import { type RouteConfig, z } from '@hono/zod-openapi';
import type { Context } from 'hono';

import { bodyOf } from './body-source.ts';
import { HttpError } from './http-error.ts';
import { KEY_ROUTE } from './key-path.ts';

const MAX_NAME_CHARACTERS = 40;
/** The one parameter that may be given several times. */
const REPEATABLE = 'exclude';
const CONDITIONS = ['If-Match', 'If-None-Match', 'If-Unmodified-Since'];
/** Many clients send one of these when they have nothing to send. */
const EMPTY_BODY = /^\s*(?:\{\s*\}|null)?\s*$/;
const MAX_EMPTY_BODY_BYTES = 64;

/**
 * Option names of our client and of other stores, in lower case and without separators. Each comes with advice on its
 * equivalent in this API.
 */
const KEY_ADVICE: readonly (readonly [names: RegExp, advice: string])[] = [
  [
    /^(?:(?:if)?absent|ifnotexists?|ifnonematch|nx)$/,
    'to write only a missing key, send the header If-None-Match: *',
  ],
  [
    /^(?:prevexists?|ifexists?|xx)$/,
    'send the header If-Match: * if the key must exist, or If-None-Match: * if it must not',
  ],
  [
    /^(?:(?:if)?(?:mod)?revision|(?:if)?version|ifmatch|previndex|cas)$/,
    'to change only an unchanged key, send its ETag in the header If-Match',
  ],
  [/^(?:expected|ifvalue|prevvalue)$/, `to compare the value, use POST ${KEY_ROUTE}/cas`],
  [
    /^(?:ttl|expir|lease|[ep]x$)/,
    'for a key that expires, get a lease from POST /v1/leases and PUT the key with ?lease=ID',
  ],
  [/^(?:prefix|recurse|recursive)$/, 'for all keys with a prefix, use /v1/kv?prefix=PREFIX'],
];

type Described = Pick<RouteConfig, 'path' | 'request'>;

/** Throws `invalid_request` for a query parameter that the route does not declare, or that is given twice. */
export function refuseUnknownQuery(route: Described, { req }: Context): void {
  if (!req.url.includes('?')) return;
  const known = fieldsOf(route.request?.query);
  for (const [name, values = []] of Object.entries(req.queries())) {
    if (!known.includes(name)) {
      const shown = JSON.stringify(name.slice(0, MAX_NAME_CHARACTERS));
      throw new HttpError(
        'invalid_request',
        `query: unknown parameter ${shown}; ${adviceFor(route, name, known)}`,
      );
    }
    if (values.length > 1 && name !== REPEATABLE)
      throw new HttpError(
        'invalid_request',
        `query: ${name} is given ${values.length} times; expected it once`,
      );
  }
}

/** Throws `unsupported_condition` for a conditional write that is not to a single key, since only a key has an ETag. */
export function refuseConditions(
  { method, path }: Pick<RouteConfig, 'method' | 'path'>,
  { req }: Context,
): void {
  if (method === 'get' || path.startsWith(KEY_ROUTE)) return;
  const name = CONDITIONS.find((header) => req.header(header) !== undefined);
  if (name !== undefined)
    throw new HttpError(
      'unsupported_condition',
      `${name} is not supported on this route; put the condition into the "if" of POST /v1/txn`,
    );
}

export function declaresBody({ req }: Context): boolean {
  return (req.header('content-length') ?? '0') !== '0' || req.header('transfer-encoding') !== undefined;
}

/** For a route that takes no body. Rejects with `invalid_request` unless the body says nothing. */
export async function refuseBody(context: Context): Promise<void> {
  const next = bodyOf(context);
  let text = '';
  while (text.length <= MAX_EMPTY_BODY_BYTES) {
    const piece = await next().catch(() => {
      throw new HttpError('invalid_request', 'the body is incomplete');
    });
    if (piece === null && EMPTY_BODY.test(text)) return;
    if (piece === null) break;
    text += String.fromCharCode(...piece.subarray(0, MAX_EMPTY_BODY_BYTES + 1));
  }
  throw new HttpError('invalid_request', 'body: this route takes none (see /openapi.json)');
}

function adviceFor({ path, request }: Described, name: string, known: readonly string[]): string {
  const body = request?.body?.content['application/json'];
  if (body !== undefined && 'schema' in body && fieldsOf(body.schema).includes(name))
    return 'send it in the JSON body';
  const word = name.toLowerCase().replaceAll(/[-_]/g, '');
  const advice = path.startsWith(KEY_ROUTE) ? KEY_ADVICE.find(([names]) => names.test(word))?.[1] : undefined;
  return (
    advice ??
    `this route takes ${known.length === 0 ? 'none' : `only ${known.join(', ')}`} (see /openapi.json)`
  );
}

function fieldsOf(schema: unknown): string[] {
  return schema instanceof z.ZodObject ? Object.keys(schema.shape) : [];
}
