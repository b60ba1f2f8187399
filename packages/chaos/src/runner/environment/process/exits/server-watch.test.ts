import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

import { expect, it, onTestFinished } from 'vitest';

import { findListeners, type SocketRow } from '../../local/socket-table.ts';
import { ExitReporter } from './exit-reporter.ts';
import { ServerWatch } from './server-watch.ts';

/** What one poll finds: the inodes that listen on the port, and the processes. */
type Poll = readonly [inodes: readonly number[], pids: readonly number[]];

async function exitsIn(polls: readonly Poll[]): Promise<number> {
  let [inodes, pids]: Poll = [[], []];
  let count = 0;
  const exits = new ExitReporter();
  exits.watch(() => count++);
  const node = {
    id: 'n1',
    listeners: async () => inodes.map((inode) => ({ inode: String(inode), localPort: 80 }) as SocketRow),
    pids: async () => pids,
    isCommandWatched: () => true,
    log: async () => [],
  };
  const left = [...polls];
  let isDone = (): void => undefined;
  const done = new Promise<void>((resolve) => (isDone = resolve));
  // Each pause advances to the next poll. The pause after the last poll never ends.
  const watch = new ServerWatch(node, exits, async () => {
    const next = left.shift();
    if (next === undefined) return await new Promise(isDone);
    [inodes, pids] = next;
  });
  watch.begin();
  await done;
  await watch.finish();
  return count;
}

// prettier-ignore
it.each<[string, number, Poll[]]>([
  ['a supervisor restarts the server twice', 2, [[[7], [1, 2]], [[8], [1, 3]], [[9], [1, 4]]]],
  ['the server closes its port, and exits later', 1, [[[7], [1, 2]], [[], [1, 2]], [[], [1]], [[], [1]]]],
  ['workers come and go', 0, [[[7], [1, 2]], [[7], [1, 3]], [[7], [1, 4]]]],
  ['workers with a socket each replace each other', 0, [[[7, 8], [1, 2, 3]], [[8, 9], [1, 3, 4]], [[9, 10], [1, 4, 5]]]],
  ['the server opens its port anew, after a helper has ended', 0, [[[7], [1, 2, 3]], [[7], [1, 2]], [[8], [1, 2]]]],
  ['the engine restarts the whole node', 0, [[[7], [1, 2]], [[8], [3, 4]]]],
  ['the whole node ends, which its environment reports', 0, [[[7], [1, 2]], [[], []]]],
])('the watch counts the exits of a server when %s (%i)', async (_, expected, polls) => {
  expect(await exitsIn(polls)).toBe(expected);
});

it.runIf(process.platform === 'linux')(
  'the watch treats only the process that holds the socket as the server',
  async () => {
    const server = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const [row] = findListeners([{ port: (server.address() as AddressInfo).port, protocol: 'tcp' }]) ?? [];
    const listening: Poll = [[Number(row?.inode)], [process.pid, process.ppid]];
    expect(await exitsIn([listening, [[], [process.pid]]])).toBe(0);
    expect(await exitsIn([listening, [[], [process.ppid]]])).toBe(1);
  },
);
