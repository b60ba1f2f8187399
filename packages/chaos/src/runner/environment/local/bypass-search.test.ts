import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { defineSystem } from '../define-system.ts';
import type { Environment } from '../environment.ts';
import { BypassSearch } from './bypass-search.ts';
import { createLocalEnvironment } from './local-environment.ts';
import type { LocalNetworkOptions } from './local-network.ts';

/** Again and again, it connects to the port that it is given, or to the one that the peer there names, and hangs up. */
const PROGRAM = `
const [client, own, peer, isDirect] = process.argv.slice(1).map(Number);
net.createServer().listen(client, '127.0.0.1');
net.createServer((socket) => socket.on('error', () => {}).end(String(own))).listen(own, '127.0.0.1');
let target = peer;
const dial = (to) => net.connect(to, '127.0.0.1').on('error', () => {}).on('data', (port) => {
  console.log(to === peer ? 'through the proxy' : 'directly');
  if (isDirect) target = Number(port);
});
setInterval(() => dial(target), 50);`;

/** Two nodes, after some connections with their link cut in one direction. */
async function start(runtime: 'node' | 'native', isDirect: boolean): Promise<Environment> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-bypass-'));
  const system = defineSystem({
    name: 'brief',
    runtime,
    ports: { client: 7000, peer: 7001 },
    command: ({ ports, nodes, index }) => [
      ...[process.execPath, '-e', PROGRAM, ports.client, ports.peer],
      ...[nodes[1 - index]?.ports.peer ?? 0, Number(isDirect)],
    ],
  });
  const environment = await createLocalEnvironment({ system, nodes: ['n1', 'n2'], runId: 'test', directory });
  onTestFinished(() => environment.stop().then(() => rm(directory, { recursive: true })));
  await environment.start();
  // A node that starts late gets the answers to several connections through the proxy before it connects directly.
  const wanted = isDirect ? /directly/g : /through the proxy/g;
  const count = async (): Promise<number> =>
    (await readFile(environment.logFile('n1'), 'utf8')).match(wanted)?.length ?? 0;
  await until('some connections', async () => (await count()) > 2);
  await environment.cut([{ from: 'n1', to: 'n2' }]);
  return environment;
}

/** The search among nodes of another program that listen, if a listing of their sockets gives `found`. */
function findIn(found: [] | undefined): Promise<unknown> {
  const options = { system: { runtime: 'native' }, pidsOf: () => [] } as unknown as LocalNetworkOptions;
  const search = new BypassSearch(
    options,
    async () => true,
    async () => found,
  );
  search.add('n1', [7000, 7001]);
  return search.find().finally(() => search.stop());
}

describe('behind proxies', () => {
  it('a Node.js program reports its short direct connections', async () => {
    expect(await (await start('node', false)).bypasses?.()).toEqual([]);
    expect(await (await start('node', true)).bypasses?.()).toContainEqual(
      expect.objectContaining({ from: 'n1', to: 'n2', protocol: 'tcp' }),
    );
  });

  it('a bypass of another program cannot be ruled out where sockets cannot be listed', async () => {
    await expect(findIn(undefined)).rejects.toThrow('without /proc or lsof');
    await expect(findIn([])).rejects.toThrow('cannot see the process that listens');
  });

  it.runIf(process.platform === 'linux')(
    'a connection that is closed already is found, unless a proxy made it',
    async () => {
      const proxied = await start('native', false);
      await proxied.cut([{ from: 'n2', to: 'n1' }]);
      await until('traffic', async () => (await proxied.witness?.())?.get('n2>n1')?.lost);
      expect(await proxied.bypasses?.()).toEqual([]);
      const direct = await start('native', true);
      const failure = async (): Promise<unknown> => await direct.bypasses?.().then(() => undefined, String);
      expect(await until('an error', failure)).toMatch(/perhaps a node, connected to n\d directly/);
    },
  );
});
