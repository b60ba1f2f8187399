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
  // n1 dials n2 as often as a file says, and sends the number of each connection. The queue of n2 holds 17 connections,
  // so 11 of 28 must wait. If more than 16 waited, Linux could answer them with SYN cookies, and reset some of them.
  const node = `
    const net = require('node:net');
    const [host, port, file, peer] = process.argv.slice(1);
    const print = (socket) => socket.on('error', () => {}).on('data', (data) => console.log('got ' + data + '.'));
    net.createServer(print).listen({ host, port: +port, backlog: 16 });
    let count = 0;
    const dial = (number) => net.connect(+peer, host, function () {
      this.end(String(number));
      console.log('sent');
    }).on('error', () => {});
    if (peer) setInterval(() => count < Number(fs.readFileSync(file, 'utf8')) && dial(++count), 50);`;
  const { closed, output } = await start(`
    import { writeFileSync } from 'node:fs';
    import { setTimeout } from 'node:timers/promises';
    process.removeAllListeners('SIGTERM');
    const file = process.argv[1] + '.count';
    writeFileSync(file, '0');
    const command = ({ id, host, ports, nodes }) =>
      [process.execPath, '-e', ${JSON.stringify(node)}, host, ports.tcp, file, ...(id === 'n1' ? [nodes[1].ports.tcp] : [])];
    const system = await startSystem({ system: { name: 'a', ports: { tcp: 8080 }, command }, env: 'proxies', nodes: 2 });
    const untilLogged = async (id, word, count) => {
      while ((await system.logs(id)).split(word).length <= count) await setTimeout(20);
      console.log(id, word, count);
    };
    await system.inject('pause', 'n2');
    writeFileSync(file, '28');
    await untilLogged('n1', 'sent', 28);
    await system.heal();
    await untilLogged('n2', 'got', 28);
    await system.inject('pause', 'n2');
    writeFileSync(file, 'Infinity');
    await untilLogged('n1', 'sent', 56);
    console.log('finished');`);
  expect(await withDeadline('the script to end', closed, { details: output }), output()).toBe(0);
  expect(output()).toContain('finished');
});
