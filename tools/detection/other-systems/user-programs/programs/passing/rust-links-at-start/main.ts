// A correct Rust server is not blamed under the default faults, although it starts only if it can link its settings into its data
// directory, and waits on a condition variable.
// Needs: rustc
// Slow.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';

import { defineSystem, defineTest } from '@seaworthy/chaos/runner';

import { verifyWithout } from '../../support/verify-without.ts';

execFileSync('rustc', ['--edition', '2021', 'server.rs']);
writeFileSync('settings', '20');

const test = defineTest({
  env: 'local',
  nodes: 1,
  system: defineSystem({
    name: 'rust',
    ports: { http: 8080 },
    command: ({ host, ports }) => [resolve('server'), host, String(ports.http), resolve('settings')],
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
