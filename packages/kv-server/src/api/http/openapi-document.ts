import { OpenAPIHono } from '@hono/zod-openapi';

import { VERSION } from '../../version.ts';

type OpenApiDocument = ReturnType<OpenAPIHono['getOpenAPI31Document']>;

const OPENAPI_HEAD = {
  openapi: '3.1.0',
  info: { title: 'Seaworthy', version: VERSION, description: 'A linearizable key-value store on Raft.' },
} as const;

/**
 * Generates the OpenAPI document route by route. Generating it all at once would block a newly started process for a
 * tenth of a second or more.
 */
export function* describeRoutes(app: OpenAPIHono): Generator<void, OpenApiDocument, undefined> {
  const whole = new OpenAPIHono().getOpenAPI31Document(OPENAPI_HEAD);
  const paths = (whole.paths ??= {});
  const schemas = ((whole.components ??= {}).schemas ??= {});
  for (const definition of app.openAPIRegistry.definitions) {
    if (definition.type !== 'route') throw new Error(`a ${definition.type} is registered beside the routes`);
    const single = new OpenAPIHono();
    single.openAPIRegistry.registerPath(definition.route);
    const part = single.getOpenAPI31Document(OPENAPI_HEAD);
    for (const [path, methods] of Object.entries(part.paths ?? {}))
      paths[path] = { ...paths[path], ...methods };
    for (const [name, schema] of Object.entries(part.components?.schemas ?? {})) schemas[name] ??= schema;
    yield;
  }
  return whole;
}
