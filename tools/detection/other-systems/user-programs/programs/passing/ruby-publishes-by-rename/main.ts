// A correct Ruby server is not blamed under the default faults, although a thread of it would end in silence, and reads would miss
// every later write, if it could not rename a file from another folder into the data directory.
// Needs: ruby
// Slow.
import { resolve } from 'node:path';

import { defineSystem, defineTest } from '@seaworthy/chaos/runner';

import { verifyWithout } from '../../support/verify-without.ts';

const test = defineTest({
  env: 'local',
  nodes: 1,
  system: defineSystem({
    name: 'ruby',
    ports: { http: 8080 },
    command: ({ host, ports }) => [
      'ruby',
      resolve('server.rb'),
      host,
      String(ports.http),
      resolve('view.tmp'),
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
  timeLimit: 12,
  rate: 15,
  seed: 3,
});

await verifyWithout('disk', test);
