import { execFileSync } from 'node:child_process';
import { once } from 'node:events';

import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import * as faults from '../nemesis/faults/factories.ts';
import type { ListedFault } from '../nemesis/interface/define-fault.ts';
import type { FaultTarget } from './aim-fault.ts';
import {
  ANSWERED,
  echo,
  echoSystem,
  open,
  SILENCE_MS,
  testFaultsBetweenNodes,
} from './echo-system.test.support.ts';
import type { RunningSystem } from './running-system.ts';
import { startSystem } from './start-system.ts';

const LINK = { between: ['@test', 'n1'] } as const;

let system: RunningSystem;

beforeAll(async () => {
  system = await startSystem({ system: echoSystem, nodes: 2, env: 'proxies' });
});
afterEach(() => system.heal());
afterAll(() => system.stop());

describe('the replacements that the guide names for the toxics of Toxiproxy', () => {
  it('`timeout` holds back data until it is healed', async () => {
    await system.inject('partition', LINK);
    const socket = open(system, 'n1');
    expect([await echo(socket, 'a', SILENCE_MS), await echo(open(system, 'n2'))]).toEqual([
      'no answer',
      ANSWERED,
    ]);
    const late = once(socket, 'data');
    await system.heal();
    expect(String(await late)).toBe('a');
  });

  it('latency delays one direction', async () => {
    await system.inject(faults.latency({ ms: 150 }), { from: 'n1', to: '@test' });
    expect(await echo(open(system, 'n1'))).toBeGreaterThanOrEqual(150);
  });

  it('latency with jitter keeps the bytes in order', async () => {
    await system.inject(faults.latency({ ms: 20 }), LINK);
    await system.inject(faults.jitter({ ms: 50 }), LINK);
    const text = Array.from({ length: 40_000 }, (_, index) => index).join();
    expect(await echo(open(system, 'n1'), text)).toBeGreaterThanOrEqual(40);
  });

  it('bandwidth limits the rate', async () => {
    await system.inject(faults.narrow({ bitsPerSecond: 400_000 }), { from: '@test', to: 'n1' });
    expect(await echo(open(system, 'n1'), 'x'.repeat(10_000))).toBeGreaterThanOrEqual(199);
  });

  it('packet_loss stalls the stream, and loses no byte of it', async () => {
    const fault = await system.inject(faults.loss({ probability: 1 }), LINK);
    const socket = open(system, 'n1');
    expect(await echo(socket, 'a', SILENCE_MS)).toBe('no answer');
    const late = once(socket, 'data');
    await fault.heal();
    expect(String(await late)).toBe('a');
  });

  it('reset_peer resets idle and new connections', async () => {
    const idle = open(system, 'n1');
    await echo(idle);
    const failure = once(idle, 'error');
    await system.inject('connection-reset', LINK);
    expect(await failure).toMatchObject([{ code: 'ECONNRESET' }]);
    expect(await echo(open(system, 'n1'))).toBe('ECONNRESET');
  });

  it('`down` refuses connections until it is healed', async () => {
    await system.inject('kill', 'n1');
    expect(await echo(open(system, 'n1'))).toBe('ECONNREFUSED');
    await system.heal();
    expect(await echo(open(system, 'n1'))).toEqual(ANSWERED);
  });
});

describe('the link between the test and a node', () => {
  it('can be cut in one direction', async () => {
    await system.inject('partition-one-way', { from: 'n1', to: '@test' });
    const socket = open(system, 'n1', 'http');
    socket.write('GET /one-way HTTP/1.0\r\n\r\n');
    await vi.waitFor(
      async () => expect(await system.logs('n1')).toContain('n1 was asked for /one-way'),
      20_000,
    );
    expect([await echo(open(system, 'n1'), 'x', SILENCE_MS), socket.bytesRead]).toEqual(['no answer', 0]);
  });

  it('does not answer while it is cut, even if the node is also down', async () => {
    const first = await system.inject('partition', LINK);
    await system.inject('kill', 'n1');
    expect(await echo(open(system, 'n1'), 'x', SILENCE_MS)).toBe('no answer');
    await first.heal();
    expect(await echo(open(system, 'n1'))).toBe('ECONNREFUSED');
    await system.inject('partition', LINK);
    expect(await echo(open(system, 'n1'), 'x', SILENCE_MS)).toBe('no answer');
    await system.heal();
    expect(await echo(open(system, 'n1'))).toEqual(ANSWERED);
  });

  it('can be cut on one port', async () => {
    await system.inject(faults.partition({ port: 7000 }), '@test');
    const answers = [
      await echo(open(system, 'n2'), 'x', SILENCE_MS),
      await echo(open(system, 'n2', 'other')),
    ];
    expect(answers).toEqual(['no answer', ANSWERED]);
  });

  it('supports the fault names client-partition and client-latency', async () => {
    await system.inject('client-partition', 'n1');
    await system.inject('client-latency', 'n2');
    expect(await echo(open(system, 'n1'), 'x', SILENCE_MS)).toBe('no answer');
    expect(await echo(open(system, 'n2'))).toBeGreaterThanOrEqual(200);
  });

  it('carries traffic while the test blocks its event loop', () => {
    const program = `fetch('${system.node('n1').url}/x').then(({ status }) => process.stdout.write(String(status)))`;
    expect(execFileSync(process.execPath, ['-e', program], { encoding: 'utf8', timeout: 20_000 })).toBe(
      '200',
    );
  });
});

describe('between nodes behind proxies, a fault', () =>
  testFaultsBetweenNodes(() => system, { shapes: false }));

it.each<[string | ListedFault, FaultTarget | undefined, string, string]>([
  ['kill', '@test', 'bad_arguments', 'acts on a node'],
  ['partition', { between: ['test', 'n1'] }, 'bad_arguments', "the test itself is '@test'"],
  ['connection-reset', { from: 'n1', to: 'n2' }, 'bad_arguments', 'both ends'],
  ['duplicate', LINK, 'bad_arguments', 'cannot act on a link to @test'],
  [
    faults.latency({ port: 7002 }),
    LINK,
    'bad_arguments',
    'expected a port of n1 (http, echo, other, 8080, 7000, 7001)',
  ],
  ['dns-failure', 'n1', 'fault_unsupported', 'compose file'],
  ['dns-failure', LINK, 'fault_unsupported', 'cannot be reached by a name'],
])('inject refuses a fault that would not do what its name says: %#', async (fault, target, code, text) => {
  await expect(system.inject(fault, target)).rejects.toMatchObject({
    code,
    message: expect.stringContaining(text) as unknown,
  });
});

it.each(['logs', 'node'] as const)('%s() reports that it needs a name', async (method) => {
  await expect(async () => await system[method](undefined as never)).rejects.toMatchObject({
    code: 'bad_arguments',
    message: 'expected the name of a node (n1, n2), found undefined',
  });
});
