import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { isDeepStrictEqual } from 'node:util';

import { TestProcess, until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it } from 'vitest';

import type { Bypass } from '../environment.ts';
import { findProgram, pathWithSbin } from '../find-program.ts';
import { findBypasses } from './bypasses.ts';
import { listByLsof, listSockets } from './node-sockets.ts';

const LISTEN = `net.createServer().listen(0, '127.0.0.1', function () { ready(this.address().port); })`;
const dial = (port: number): string => `net.connect(${port}, '127.0.0.1', () => ready(0))`;
const bindUdp = (then = 'ready(s.address().port)'): string =>
  `const s = dgram.createSocket('udp4').bind(0, '127.0.0.1', () => ${then})`;

const LISTINGS = [
  ...(process.platform === 'linux' ? [['/proc', listSockets] as const] : []),
  ...(findProgram('lsof', pathWithSbin()) === undefined ? [] : [['lsof', listByLsof] as const]),
];

describe.each(LISTINGS)('the sockets of local nodes, from %s,', (_, list) => {
  const children = new Map<string, ChildProcess>();
  afterEach(() => {
    for (const child of children.values()) child.kill('SIGKILL');
    children.clear();
  });

  /** Resolves with the port that the script passes to `ready`. */
  async function start(node: string, script: string): Promise<number> {
    const program = new TestProcess(process.execPath, [
      '-e',
      `const ready = (port) => console.log('' + port); ${script}`,
    ]);
    children.set(node, program.child);
    return Number(await program.until('a port', ({ lines }) => lines[0]));
  }
  const find = async (): Promise<Bypass[]> =>
    findBypasses((await list(new Map([...children].map(([node, { pid = 0 }]) => [node, [pid]])))) ?? []);

  it('show a direct connection, but not a connection through a proxy', async () => {
    const port = await start('a', LISTEN);
    const proxy = createServer((socket) => {
      const upstream = connect(port, '127.0.0.1').on('error', () => undefined);
      socket.on('error', () => undefined).pipe(upstream);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    await Promise.all([start('b', dial(port)), start('c', dial((proxy.address() as AddressInfo).port))]);
    proxy.close();
    const direct = new Set([
      { from: 'a', to: 'b', protocol: 'tcp', port },
      { from: 'b', to: 'a', protocol: 'tcp', port },
    ]);
    await until('the direct connection, and no other', find, {
      accept: (found) => isDeepStrictEqual(new Set(found), direct),
    });
  });

  it('show which UDP sockets can reach each other', async () => {
    const [a, b] = await Promise.all([
      start('a', bindUdp()),
      start('b', bindUdp()),
      start('c', bindUdp(`s.connect(s.address().port, '127.0.0.1', () => ready(0))`)),
    ]);
    expect(new Set(await find())).toEqual(
      new Set([
        { from: 'a', to: 'b', protocol: 'udp', port: b },
        { from: 'b', to: 'a', protocol: 'udp', port: a },
      ]),
    );
  });
});
