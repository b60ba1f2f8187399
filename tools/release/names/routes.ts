import { createEtcdApi } from '../../../packages/kv-server/dist/api/etcd/etcd-api.js';
import { createHttpApi } from '../../../packages/kv-server/dist/api/listener/http-api.js';
import type { Names } from './name-list.ts';

interface Schema {
  readonly properties?: object;
  readonly allOf?: Schema[];
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
}

interface OpenApi {
  readonly paths: Record<string, Record<string, { parameters?: { name: string; in: string }[] }>>;
  readonly components: { schemas: Record<string, Schema> };
}

/**
 * A stub for every dependency of the APIs, which suffices because their routes are only registered here, and never
 * called. It converts to the number 1.
 */
const stub = new Proxy(() => undefined, {
  get: (_, name): unknown => (name === Symbol.toPrimitive ? () => 1 : stub),
  apply: (): unknown => stub,
}) as never;

/** The gRPC methods, the HTTP routes with their query parameters and headers, and the fields of the named JSON bodies. */
export async function routeNames(): Promise<Names> {
  const { methods, health } = createEtcdApi(stub);
  const app = createHttpApi({
    etcd: methods,
    etcdHealth: health,
    service: stub,
    operations: stub,
    changeMembers: stub,
    probes: stub,
    accounts: stub,
    backups: stub,
    live: stub,
    onInternal: stub,
  });
  const names = new Map<string, string[]>();
  for (const method of methods.keys()) names.set(`grpc ${method}`, []);
  for (const { method, path } of app.routes) if (method !== 'ALL') names.set(routeOf(method, path), []);
  const { paths, components } = (await (await app.request('/openapi.json')).json()) as OpenApi;
  for (const [path, operations] of Object.entries(paths))
    for (const [method, { parameters = [] }] of Object.entries(operations))
      names
        .get(routeOf(method, path))
        ?.push(...parameters.flatMap((each) => (each.in === 'path' ? [] : [each.name])));
  for (const [name, schema] of Object.entries(components.schemas))
    names.set(`schema ${name}`, fieldsOf(schema));
  return names;
}

function fieldsOf({ properties = {}, allOf = [], anyOf = [], oneOf = [] }: Schema): string[] {
  return [...Object.keys(properties), ...[...allOf, ...anyOf, ...oneOf].flatMap(fieldsOf)];
}

/**
 * Replaces path parameters with `*`. Hono and OpenAPI spell them differently, and their names do not matter to clients.
 */
function routeOf(method: string, path: string): string {
  return `route ${method.toUpperCase()} ${path.replaceAll(/:\w+(?:\{.*?\})?|\{\w+\}/g, '*')}`;
}
