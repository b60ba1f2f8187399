import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import type { NodeContext, SystemUnderTest } from '../system.ts';
import { standIn } from '../testing/stand-in.test.support.ts';
import { createLocalEnvironment } from './local-environment.ts';

const portOf = (address = ''): number => Number(address.split(':')[1]);

it('a probe between local nodes opens no connection to them, and is not counted as traffic', async () => {
  const contexts = new Map<string, NodeContext>();
  const command: SystemUnderTest['command'] = (context) => {
    contexts.set(context.id, context);
    return { argv: [process.execPath, '-e', 'setInterval(() => undefined, 1000)'] };
  };
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-probe-'));
  const system: SystemUnderTest = { ...standIn(), runtime: 'native', command };
  const environment = await createLocalEnvironment({
    system,
    nodes: ['n1', 'n2'],
    runId: 'probe',
    directory,
  });
  const accepted: Socket[] = [];
  const n2 = createServer((socket) => accepted.push(socket.on('error', () => undefined).end('hello')));
  onTestFinished(async () => {
    await environment.stop();
    for (const socket of accepted) socket.destroy();
    n2.close();
    await rm(directory, { recursive: true });
  });
  await environment.start();
  await once(n2.listen(portOf(contexts.get('n2')?.listenPeers), '127.0.0.1'), 'listening');

  const link = { from: 'n1', to: 'n2' };
  await environment.cut([link]);
  expect(await environment.probe(link)).toBe(false);
  await environment.cut([]);
  expect(await environment.probe(link)).toBe(true);

  const n1 = connect(portOf(contexts.get('n1')?.peers.get('n2')), '127.0.0.1').on('error', () => undefined);
  await once(n1, 'data');
  expect(accepted).toHaveLength(1);
  expect((await environment.witness?.())?.get('n1>n2')).toEqual({ arrived: 0, lost: 0 });
});
