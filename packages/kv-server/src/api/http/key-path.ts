import type { HttpBindings } from '@hono/node-server';
import type { Context } from 'hono';

import { HttpError } from './http-error.ts';

export const KEY_ROUTE = '/v1/kv/{key}';

/**
 * A last segment that names an operation is never part of the key. Otherwise a request with the wrong method would
 * write to a different key.
 */
const KEY_PATH = /^\/v1\/kv\/.+?(\/(?:append|cas|increment))?$/s;
/**
 * Matches a path that URL parsers would change: they turn a backslash into a slash, and remove the segments `.` and
 * `..`. The first two segments, such as `/v1/kv`, are skipped, because they contain no user input.
 */
const NORMALIZED = /^(?:https?:\/\/[^/]*)?\/[^/?]*\/[^?]*(?:\\|\/(?:\.|%2e){1,2}(?:[/?]|$))/i;

/** The route of a request whose key spans several segments; undefined if its path names no key. */
export function keyRouteOf({ req }: Context): string | undefined {
  const match = KEY_PATH.exec(req.path);
  return match === null ? undefined : KEY_ROUTE + (match[1] ?? '');
}

/**
 * Refuses a request whose key or name was changed when its URL was parsed, because the request would act on the
 * wrong key or name.
 */
export function requireUnchangedPath({ env }: Context): void {
  if (NORMALIZED.test((env as Partial<HttpBindings> | undefined)?.incoming?.url ?? ''))
    throw new HttpError(
      'invalid_request',
      'the key or name in the path has a backslash or a segment . or ..; write its slashes as %2F and its backslashes as %5C',
    );
}
