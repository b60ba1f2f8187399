// A correct Java server is not blamed under the default faults, although it refuses every write that it cannot move atomically
// from its temporary folder into its data directory.
// Needs: java, javac
// Slow.
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';

import { defineSystem, defineTest } from '@seaworthy/chaos/runner';

import { verifyWithout } from '../../support/verify-without.ts';

execFileSync('javac', ['Server.java']);

const test = defineTest({
  env: 'local',
  nodes: 1,
  system: defineSystem({
    name: 'java',
    ports: { http: 8080 },
    command: ({ host, ports }) => ['sh', resolve('start.sh'), host, String(ports.http)],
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
  timeLimit: 14,
  rate: 15,
  seed: 3,
});

await verifyWithout('disk', test);
