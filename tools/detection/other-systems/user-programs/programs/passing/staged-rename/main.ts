// A correct server renames files from another folder into its data directory, which fails on the runner's disk. It is
// VALID under the default faults once its test has the `except` that the runner asks for.
import { resolve } from 'node:path';

import { defineSystem, defineTest, nemesis } from '@seaworthy/chaos/runner';

await defineTest({
  env: 'local',
  nodes: 1,
  system: defineSystem({
    name: 'staged',
    ports: { http: 8080 },
    command: ({ host, ports }) => [
      process.execPath,
      resolve('server.cjs'),
      host,
      String(ports.http),
      resolve('staged.json'),
    ],
  }),
  client: ({ url }) => ({
    async invoke({ f, key, value }, signal) {
      const response = await fetch(`${url}/${f}/${key}/${value ?? 0}`, { signal });
      if (!response.ok) throw new Error(await response.text());
      const elements = (await response.json()) as number[];
      return f === 'read' ? { type: 'ok', value: elements } : { type: 'ok' };
    },
  }),
  workload: 'set',
  nemesis: nemesis({ except: ['disk'] }),
  timeLimit: 10,
  rate: 15,
  seed: 3,
}).verify({ store: resolve('store') });
