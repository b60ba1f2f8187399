// A correct Python server stays VALID under the default faults, although it sleeps and its start script sets PYTHONPATH.
// Needs: python3, faketime
import { resolve } from 'node:path';

import { defineSystem, defineTest } from '@seaworthy/chaos/runner';

await defineTest({
  env: 'local',
  nodes: 1,
  system: defineSystem({
    name: 'python',
    ports: { http: 8080 },
    logs: { never: ['Errno 22'] },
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
  // The only node is down for several seconds. On a busy machine, a shorter run has too few successful operations.
  timeLimit: 24,
  rate: 15,
  seed: 3,
}).verify({ store: resolve('store') });
