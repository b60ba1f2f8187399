// A correct C server that sleeps until absolute deadlines is not blamed. With those of the wall clock, it stays VALID while that
// clock jumps. libfaketime breaks those of the monotonic clock, so the runner must ask for `except`.
// Needs: cc, faketime
// Slow.
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';

import { defineSystem, defineTest, type TestDefinition } from '@seaworthy/chaos/runner';

import { verifyWithout } from '../../support/verify-without.ts';
import { createWorkload } from './workload.ts';

execFileSync('cc', ['-o', 'server', 'server.c']);

function testWith(clock: 'wall' | 'monotonic'): TestDefinition {
  return {
    env: 'local',
    nodes: 1,
    system: defineSystem({
      name: clock,
      ports: { http: 8080 },
      command: ({ host, ports }) => [resolve('server'), host, String(ports.http), clock],
    }),
    client: ({ url }) => ({
      async invoke({ f, value }, signal) {
        const response = await fetch(`${url}/${f}/${value ?? 0}`, { signal });
        const elements = (await response.json()) as number[];
        return f === 'read' ? { type: 'ok', value: elements } : { type: 'ok' };
      },
    }),
    workload: createWorkload(),
    timeLimit: 20,
    rate: 30,
    seed: 1,
  };
}

await defineTest({ ...testWith('wall'), nemesis: ['clock-jump'] }).verify({ store: resolve('store') });
await verifyWithout('clock', defineTest(testWith('monotonic')));
