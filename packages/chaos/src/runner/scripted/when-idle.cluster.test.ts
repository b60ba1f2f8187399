import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

const RUNNER = new URL('../../../dist/runner/index.js', import.meta.url).href;
const SERVER =
  "console.log(process.pid); require('node:http').createServer((_, response) => response.end()).listen(+process.argv[2], process.argv[1])";
const START = `
  const command = ({ host, ports }) => [process.execPath, '-e', ${JSON.stringify(SERVER)}, host, ports.http];
  const system = await startSystem({ system: { name: 'a', ports: { http: 8080 }, command }, env: 'proxies', nodes: 1 });
  console.log('the node is', await system.logs('n1'));`;

/** Runs a program that listens for SIGTERM. */
async function start(body: string, flags: readonly string[] = [], env: NodeJS.ProcessEnv = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-idle-'));
  const file = join(folder, 'app.test.mjs');
  const head = `import { startSystem } from '${RUNNER}'; process.on('SIGTERM', () => process.exit(7));`;
  await writeFile(file, `${head}\n${body}`);
  const child = spawn(process.execPath, [...flags, file], { env: { ...process.env, ...env } });
  const closed = once(child, 'close').then(([code]) => code as number);
  onTestFinished(async () => {
    child.kill();
    await closed;
    await rm(folder, { recursive: true });
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += String(chunk)));
  return { child, closed, output: () => output };
}

it.each([[['--test']], [[]]])('a failed test exits, and its node is stopped, with the flags %j', async (flags) => {
  const { closed, output } = await start(
    `import { test } from 'node:test';
    test('a', async () => {
      ${START}
      await system.share();
      await system.inject('pause', 'n1');
      throw new Error('it failed');
    });`,
    flags,
  );
  expect(await closed).toBe(1);
  expect(output()).toContain('it failed');
  expect(output()).not.toContain('stays alive');
  expect(() => process.kill(Number(/the node is (\d+)/.exec(output())?.[1]), 0)).toThrow('ESRCH');
});

it('a script that waits for a signal stays alive and says so once, even if a test has started it', async () => {
  const { child, closed, output } = await start(START, [], { NODE_TEST_CONTEXT: 'child-v8' });
  await vi.waitFor(() => expect(output()).toContain('stays alive'), 60_000);
  child.kill();
  expect(await closed).toBe(7);
  expect(output().match(/stays alive.*listens for SIGTERM/g)).toHaveLength(1);
});
