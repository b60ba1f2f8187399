import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { withDeadline } from '@seaworthy/test-support';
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

it.each([[['--test']], [[]]])('a failed test stops its node and exits (flags: %j)', async (flags) => {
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

it('a script that listens for a signal stays alive, and says so once', async () => {
  const { child, closed, output } = await start(START, [], { NODE_TEST_CONTEXT: 'child-v8' });
  await vi.waitFor(() => expect(output()).toContain('stays alive'), 60_000);
  child.kill();
  expect(await closed).toBe(7);
  expect(output().match(/stays alive.*listens for SIGTERM/g)).toHaveLength(1);
});

it('a script ends even if one node keeps connecting to a paused node', async () => {
  // n1 dials n2 again and again, and sends the number of each connection. The queue of n2 holds two connections.
  const node = `
    const net = require('node:net');
    const [host, port, peer] = process.argv.slice(1);
    const print = (socket) => socket.on('error', () => {}).on('data', (data) => console.log('got ' + data + '.'));
    net.createServer(print).listen({ host, port: +port, backlog: 1 });
    let count = 0;
    const dial = () => net.connect(+peer, host, function () {
      this.end(String(++count));
      console.log('sent');
    }).on('error', () => {});
    if (peer) setInterval(dial, 50);`;
  const { closed, output } = await start(`
    import { setTimeout } from 'node:timers/promises';
    process.removeAllListeners('SIGTERM');
    const command = ({ id, host, ports, nodes }) =>
      [process.execPath, '-e', ${JSON.stringify(node)}, host, ports.tcp, ...(id === 'n1' ? [nodes[1].ports.tcp] : [])];
    const system = await startSystem({ system: { name: 'a', ports: { tcp: 8080 }, command }, env: 'proxies', nodes: 2 });
    const until = async (isTrue) => { while (!(await isTrue())) await setTimeout(20); };
    const countSent = async () => (await system.logs('n1')).split('sent').length - 1;
    const pause = async () => {
      await system.inject('pause', 'n2');
      const before = await countSent();
      await until(async () => (await countSent()) >= before + 12);
      return Array.from({ length: 10 }, (_, at) => 'got ' + (before + 2 + at) + '.');
    };
    const sentInPause = await pause();
    await system.heal();
    await until(() => system.logs('n2').then((log) => sentInPause.every((line) => log.includes(line))));
    await pause();
    console.log('finished');`);
  expect(await withDeadline('the script to end', closed, { details: output }), output()).toBe(0);
  expect(output()).toContain('finished');
});
