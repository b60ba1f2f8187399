// A correct Go server is not blamed under the default faults, although it links its data into a folder of backups when it restarts.
// Needs: go
// Slow.
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';

import { defineSystem, defineTest } from '@seaworthy/chaos/runner';

import { verifyWithout } from '../../support/verify-without.ts';

execFileSync('go', ['build', '-o', 'server', 'server.go'], {
  env: { ...process.env, GOCACHE: resolve('cache') },
});

const test = defineTest({
  env: 'local',
  nodes: 1,
  system: defineSystem({
    name: 'go',
    ports: { http: 8080 },
    command: ({ host, ports }) => [resolve('server'), host, String(ports.http), resolve('.')],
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
