// A clock jump also moves the clocks of a Node.js server's vm contexts and workers, and healing moves them back.
import assert from 'node:assert/strict';
import { resolve } from 'node:path';

import { startSystem } from '@seaworthy/chaos/runner';

const server = resolve('server.mjs');
const running = await startSystem({
  system: {
    name: 'clocks',
    runtime: 'node',
    // A clock jumps by at least three election timeouts.
    electionTimeoutMs: 10_000,
    ports: { http: 8080 },
    command: ({ host, ports }) => [process.execPath, server, host, ports.http],
  },
  env: 'local',
  nodes: 1,
  prepare: ['clock-jump'],
});

/** How far the main thread's clock is off. The other clocks must agree with it. */
async function readOffsetMs(): Promise<number> {
  const clocks = (await (await fetch(running.node('n1').url)).json()) as Record<string, number>;
  for (const [name, now] of Object.entries(clocks))
    assert.ok(Math.abs(now - clocks.main) < 3000, `the clock "${name}" differs from that of the main thread`);
  return Math.abs(clocks.main - Date.now());
}

try {
  await running.inject('clock-jump', 'n1');
  assert.ok((await readOffsetMs()) > 20_000, 'the clock did not jump');
  await running.heal();
  assert.ok((await readOffsetMs()) < 3000, 'the clock was not reset');
} finally {
  await running.stop();
}
