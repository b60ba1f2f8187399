import { OpenAPIHono, type RouteConfig } from '@hono/zod-openapi';
import type { Context } from 'hono';

import { ApiError } from '../shared/api-error.ts';
import { asHttpError, HttpError, statusOf, type HttpErrorCode } from './http-error.ts';
import { errorBody } from './schemas.ts';

export type Handler = (context: Context) => Response | Promise<Response>;

/** A route, and the codes of the errors that it may answer with besides those of every route. */
export interface Route extends RouteConfig {
  readonly errors?: readonly HttpErrorCode[];
}

const COMMON_ERRORS: readonly HttpErrorCode[] = ['invalid_request', 'busy', 'shutting_down', 'internal'];

/** The OpenAPI error responses, grouped by status. */
function errorAnswers(errors: readonly HttpErrorCode[]): RouteConfig['responses'] {
  const codes = new Map<number, HttpErrorCode[]>();
  for (const code of [...COMMON_ERRORS, ...errors])
    codes.set(statusOf(code), [...(codes.get(statusOf(code)) ?? []), code]);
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
  readonly #methods = new Map<string, Set<string>>();

  add({ errors = [], ...config }: Route, handler: Handler): void {
    const path = config.path.replaceAll(/\{(\w+)\}/g, ':$1');
    this.app.openAPIRegistry.registerPath({
      ...config,
      responses: { ...errorAnswers(errors), ...config.responses },
    });
    this.app.on(config.method.toUpperCase(), path, handler);
    const methods = this.#methods.get(path) ?? new Set<string>();
    methods.add(config.method.toUpperCase());
    if (config.method === 'get') methods.add('HEAD');
    this.#methods.set(path, methods);
  }

  /** Adds the fallbacks for 404, 405 and errors. Call it after all routes are added. */
  finish(onInternal: (error: unknown) => void): void {
    for (const [path, methods] of this.#methods) {
      const allow = [...methods].sort().join(', ');
      this.app.all(path, ({ req }) =>
        new HttpError('method_not_allowed', `${req.path} allows ${allow}, not ${req.method}`, {
          headers: { allow },
        }).toResponse(),
      );
    }
    this.app.notFound(({ req }) =>
      new HttpError('not_found', `${req.path} not found; see /openapi.json`).toResponse(),
    );
    this.app.onError((error) => {
      if (error instanceof ApiError) return asHttpError(error).toResponse();
      onInternal(error);
      return new HttpError('internal', 'internal server error; see the log of the server').toResponse();
    });
  }
}
