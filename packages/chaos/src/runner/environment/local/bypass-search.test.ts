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

/**
 * A node that repeatedly connects to its peer and disconnects. It uses the port that it was given or, with `isDirect`,
 * the real port that the peer reports.
 */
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

/** Starts two nodes, lets them make some connections, and then cuts their link in one direction. */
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

/**
 * Runs the search on listening nodes that are not Node.js programs, with `found` as the result of listing their
 * sockets.
 */
function findIn(found: [] | undefined): Promise<unknown> {
  const options = { system: { runtime: 'native' }, pidsOf: () => [] } as unknown as LocalNetworkOptions;
  const search = new BypassSearch(
    options,
    async () => true,
    async (ports) => ports,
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

  it('a direct connection by a native program cannot be ruled out if its sockets cannot be listed', async () => {
    await expect(findIn(undefined)).rejects.toThrow('without /proc or lsof');
    await expect(findIn([])).rejects.toThrow('cannot see the process that listens');
  });

  it.runIf(process.platform === 'linux')(
    "a direct connection is found even after it has closed, but a proxy's connection is not reported",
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
