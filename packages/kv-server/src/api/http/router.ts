import { OpenAPIHono, type RouteConfig } from '@hono/zod-openapi';
import type { Context } from 'hono';

import { ApiError } from '../shared/api-error.ts';
import { asHttpError, HttpError, statusOf, type HttpErrorCode } from './http-error.ts';
import { KEY_ROUTE, keyRouteOf, requireUnchangedPath } from './key-path.ts';
import { errorBody } from './schemas.ts';
import { declaresBody, refuseBody, refuseConditions, refuseUnknownQuery } from './unknown-input.ts';

export type Handler = (context: Context) => Response | Promise<Response>;

/** A route, with the error codes that it may return in addition to the codes common to all routes. */
export interface Route extends RouteConfig {
  readonly errors?: readonly HttpErrorCode[];
}

const COMMON_ERRORS: readonly HttpErrorCode[] = [
  'invalid_request',
  'refused',
  'busy',
  'shutting_down',
  'internal',
];

/** The OpenAPI error responses, grouped by status. */
function errorAnswers(errors: readonly HttpErrorCode[]): RouteConfig['responses'] {
  const codes = Map.groupBy([...COMMON_ERRORS, ...errors], (code) => statusOf(code));
  const content = { 'application/json': { schema: errorBody } };
  const answers: RouteConfig['responses'] = { default: { description: 'An error', content } };
  for (const [status, names] of codes) answers[status] = { description: names.join(', '), content };
  return answers;
}

/**
 * Registers routes and their OpenAPI description from the same schemas. The handlers read and validate bodies
 * themselves, so they control every error response.
 */
export class Router {
  readonly app = new OpenAPIHono({ strict: true });
  /** The handlers by OpenAPI path, and then by method. */
  readonly #handlers = new Map<string, Map<string, Handler>>();

  add({ errors = [], ...config }: Route, handler: Handler): void {
    this.app.openAPIRegistry.registerPath({
      ...config,
      responses: { ...errorAnswers(errors), ...config.responses },
    });
    const handle: Handler = (context) => {
      requireUnchangedPath(context);
      refuseUnknownQuery(config, context);
      refuseConditions(config, context);
      return config.request?.body === undefined && declaresBody(context)
        ? refuseBody(context).then(() => handler(context))
        : handler(context);
    };
    this.app.on(config.method.toUpperCase(), honoPath(config.path), handle);
    const handlers = this.#handlers.get(config.path) ?? new Map<string, Handler>();
    handlers.set(config.method.toUpperCase(), handle);
    if (config.method === 'get') handlers.set('HEAD', handle);
    this.#handlers.set(config.path, handlers);
  }

  /** Adds the fallbacks for 404, 405 and errors. Call it after all routes are added. */
  finish(onInternal: (error: unknown) => void): void {
    for (const path of this.#handlers.keys())
      this.app.all(honoPath(path), (context) => this.#notAllowed(path, context));
    this.app.notFound((context) => {
      requireUnchangedPath(context);
      const { path, method } = context.req;
      // Keys with slashes are matched last, so that they cost other requests nothing.
      const route = keyRouteOf(context);
      if (route === undefined)
        return new HttpError('not_found', `${path} not found; see /openapi.json`).toResponse();
      return this.#handlers.get(route)?.get(method)?.(context) ?? this.#notAllowed(route, context);
    });
    this.app.onError((error) => {
      if (error instanceof ApiError) return asHttpError(error).toResponse();
      onInternal(error);
      return new HttpError('internal', 'internal server error; see the log of the server').toResponse();
    });
  }

  #notAllowed(route: string, { req }: Context): Response {
    const allow = [...(this.#handlers.get(route)?.keys() ?? [])].sort().join(', ');
    const advice = route.startsWith(`${KEY_ROUTE}/`)
      ? '; if the last slash is part of the key, write it as %2F'
      : '';
    const message = `${req.path} allows ${allow}, not ${req.method}${advice}`;
    return new HttpError('method_not_allowed', message, { headers: { allow } }).toResponse();
  }
}

function honoPath(path: string): string {
  return path.replaceAll(/\{(\w+)\}/g, ':$1');
}
