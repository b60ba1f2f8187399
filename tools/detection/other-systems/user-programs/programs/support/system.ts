import { fileURLToPath } from 'node:url';

import { defineSystem } from '@seaworthy/chaos/runner';
import type { Endpoint, Json, Operation } from '@seaworthy/chaos/runner';

const program = fileURLToPath(new URL('server.mjs', import.meta.url));

export const system = defineSystem({
  name: 'journal',
  ports: { http: 8080 },
  command: ({ host, ports }) => [process.execPath, program, host, ports.http],
});

export async function ask({ url }: Endpoint, operation: Operation, signal: AbortSignal): Promise<Json> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(operation), signal });
  return (await response.json()) as Json;
}
