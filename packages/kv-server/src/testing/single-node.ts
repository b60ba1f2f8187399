import { fetchWhenAvailable } from './fetch-when-available.ts';
import { startAlone } from './server-cluster.ts';

/** {@link startAlone} for `await using`, which also waits until every operation is offered. `host` is `host:port`. */
export async function startSingleNode(): Promise<AsyncDisposable & { readonly host: string }> {
  const server = await startAlone();
  await fetchWhenAvailable(`${server.clientUrl}/v1/kv`);
  return { host: new URL(server.clientUrl).host, [Symbol.asyncDispose]: server.end };
}
