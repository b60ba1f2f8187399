import { type RouteConfig, z } from '@hono/zod-openapi';
import type { Context } from 'hono';

import { KEY_ROUTE } from './key-path.ts';

/** Limits on the size of the warning, because proxies refuse a response whose headers exceed a few kilobytes. */
const MAX_NAMES = 5;
const MAX_NAME_CHARACTERS = 40;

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

/**
 * Adds a warning to a response if the request has query parameters that its route does not declare. Refusing such
 * parameters would break programs that add their own, for example to bypass a cache.
 */
export async function warnOfIgnoredQuery(
  route: RouteConfig,
  { req }: Context,
  pending: Response | Promise<Response>,
): Promise<Response> {
  const response = await pending;
  const known = fieldsOf(route.request?.query);
  const ignored = Object.keys(req.query()).filter((name) => !known.includes(name));
  if (ignored.length === 0) return response;
  const parts = ignored.slice(0, MAX_NAMES).map((name) => {
    // Percent-encoding leaves only characters that a header may hold.
    const shown = encodeURIComponent(name).slice(0, MAX_NAME_CHARACTERS);
    return `ignored the query parameter '${shown}': ${adviceFor(route, name, known)}`;
  });
  if (ignored.length > MAX_NAMES) parts.push(`ignored ${ignored.length - MAX_NAMES} more`);
  const warning = parts.join('; ');
  response.headers.set('seaworthy-warning', warning);
  // Put the warning into the body too, because curl shows only the body. The body of a GET is left unchanged,
  // because it may have a foreign format, such as OpenAPI.
  const isJson = response.headers.get('content-type')?.startsWith('application/json') === true;
  if (route.method === 'get' || !isJson || response.body === null) return response;
  return new Response(response.body.pipeThrough(prependWarning(warning)), response);
}

function adviceFor({ path, request }: RouteConfig, name: string, known: readonly string[]): string {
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

/**
 * Inserts the warning as the first member of a JSON object while the object is streamed, because the answer to a
 * transaction may be too large to buffer.
 */
function prependWarning(warning: string): TransformStream<Uint8Array, Uint8Array> {
  let isFirst = true;
  return new TransformStream({
    transform(chunk, controller) {
      const start = isFirst ? String.fromCharCode(...chunk.subarray(0, 2)) : '';
      isFirst = false;
      if (!start.startsWith('{')) return controller.enqueue(chunk);
      const head = `{"warning":${JSON.stringify(warning)}${start === '{}' ? '' : ','}`;
      controller.enqueue(Buffer.concat([Buffer.from(head), chunk.subarray(1)]));
    },
  });
}
