import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, it, onTestFinished } from 'vitest';

import { runCommand } from '../../environment/process/run-command.ts';
import { ROUTE_HOOK } from './route-hook.ts';

it('the route hook lets a Node.js program reach a node by name and by address', async () => {
  const server = createServer(({ headers }, response) => response.end(headers.host)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port: published } = server.address() as AddressInfo;
  const routes = [{ address: '127.7.7.7', names: ['DB.localhost'], port: 80, protocol: 'tcp', published }];
  const program = `(async () => {
    console.log(await (await fetch('http://db.localhost')).text());
    console.log((await util.promisify(dns.lookup)('db.localhost')).address);
    console.log((await dns.promises.lookup('db.localhost.', { all: true }))[0].address);
    new net.Socket().connect('80', '127.7.7.7', () => (console.log('connected'), process.exit()));
  })()`;
  const { stdout } = await runCommand([process.execPath, '--require', ROUTE_HOOK, '-e', program], {
    env: { ...process.env, CHAOS_ROUTES: JSON.stringify(routes) },
  });
  expect(stdout.trim().split('\n')).toEqual(['db.localhost', '127.7.7.7', '127.7.7.7', 'connected']);
});

it('the route hook also redirects worker threads, and keeps the host name for an upgrade to TLS', async () => {
  const server = createServer((_, response) => response.end('reached')).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port: published } = server.address() as AddressInfo;
  const routes = [{ address: '127.7.7.7', names: ['db.localhost'], port: 80, protocol: 'tcp', published }];
  const inThread = `fetch('http://db.localhost').then((one) => one.text()).then((text) => require('worker_threads').parentPort.postMessage(text))`;
  const program = `const hook = require(process.argv[1]);
    hook.install((host) => hook.routesTo(${JSON.stringify(routes)}, host));
    new worker_threads.Worker(process.argv[2], { eval: true }).on('message', (text) => {
      console.log(text, net.connect(80, 'db.localhost')._host);
      process.exit();
    });`;
  const { stdout, stderr } = await runCommand([
    process.execPath,
    '--max-old-space-size=500',
    '-e',
    program,
    ROUTE_HOOK,
    inThread,
  ]);
  expect(stdout + stderr).toBe('reached db.localhost\n');
});
