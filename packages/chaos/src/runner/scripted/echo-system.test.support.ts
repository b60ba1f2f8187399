import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';

import { expect, it, onTestFinished, vi } from 'vitest';

import type { SystemDescription } from '../environment/define-system.ts';
import * as faults from '../nemesis/faults/factories.ts';
import type { Fault } from '../nemesis/interface/fault.ts';
import type { RunningSystem } from './running-system.ts';

export const ECHO_SERVICE: string = fileURLToPath(
  new URL('../../../src/runner/scripted/echo-service.test.support.mjs', import.meta.url),
);
export const ECHO_PORTS = { http: 8080, echo: 7000, other: 7001 } as const;
/** How long a test waits for an answer that must not come. */
export const SILENCE_MS = 200;
const ANSWER_MS = 20_000;

export const echoSystem: SystemDescription = {
  name: 'echo',
  ports: ECHO_PORTS,
  command: ({ id, nodes }) => [
    process.execPath,
    ECHO_SERVICE,
    id,
    JSON.stringify(Object.fromEntries(nodes.map((node) => [node.id, node]))),
  ],
};

/** The answer of a node's HTTP port, or `no answer`. */
export async function ask(
  system: RunningSystem,
  node: string,
  path: string,
  withinMs: number = ANSWER_MS,
): Promise<unknown> {
  // A connection that is kept open could have been reset by an earlier test.
  const options = { signal: AbortSignal.timeout(withinMs), headers: { connection: 'close' } };
  return await fetch(`${system.node(node).url}${path}`, options).then(
    (response) => response.json(),
    () => 'no answer',
  );
}

/** Opens a connection from the test to an echoing port. The connection is closed when the test ends. */
export function open(system: RunningSystem, node: string, port = 'echo'): Socket {
  const { host, ports } = system.node(node);
  const socket = connect(ports[port] ?? 0, host).on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** The milliseconds until `text` has come back, the code of the error, or `no answer`. */
export async function echo(
  socket: Socket,
  text = 'x',
  withinMs: number = ANSWER_MS,
): Promise<number | string> {
  const [begin, signal] = [performance.now(), AbortSignal.timeout(withinMs)];
  let received = '';
  const collect = (chunk: Buffer): string => (received += chunk.toString());
  socket.on('data', collect).write(text);
  try {
    while (!received.endsWith(text)) await once(socket, 'data', { signal });
    return performance.now() - begin;
  } catch (error) {
    return signal.aborted ? 'no answer' : String((error as NodeJS.ErrnoException).code);
  } finally {
    socket.off('data', collect);
  }
}

export const ANSWERED: unknown = expect.any(Number);

/** The tests of the faults between the nodes `n1` and `n2` that every network of the runner must pass. */
export function testFaultsBetweenNodes(
  started: () => RunningSystem,
  { shapes }: { readonly shapes: boolean },
): void {
  const between = { between: ['n1', 'n2'] } as const;

  it('resets both idle and new connections until it is healed', async () => {
    const system = started();
    await Promise.all([ask(system, 'n1', '/echo/n2/echo'), ask(system, 'n2', '/echo/n1/other')]);
    await system.inject('connection-reset', 'n2');
    for (const node of ['n1', 'n2']) {
      const errors: unknown[] = [];
      await vi.waitUntil(
        async () => errors.push(...((await ask(system, node, '/errors')) as unknown[])) >= 2,
        ANSWER_MS,
      );
      expect(new Set(errors)).toEqual(new Set(['ECONNRESET']));
    }
    expect(await ask(system, 'n1', '/echo/n2/echo')).toBe('ECONNRESET');
    await system.heal();
    expect(await ask(system, 'n1', '/echo/n2/echo')).toEqual(ANSWERED);
  });

  it.each<readonly [string, Fault, string]>([
    ['cuts', faults.partition({ port: 7000 }), 'no answer'],
    ['resets', faults.connectionReset({ port: 'echo' }), 'ECONNRESET'],
    ...(shapes
      ? [['drops the packets of', faults.loss({ probability: 1, port: 7000 }), 'no answer'] as const]
      : []),
    ...(shapes ? [['delays', faults.latency({ ms: 60_000, port: 'echo' }), 'no answer'] as const] : []),
  ])('%s one port only', async (_, fault, outcome) => {
    const system = started();
    await system.inject(fault, between);
    expect(await ask(system, 'n1', '/echo/n2/other')).toEqual(ANSWERED);
    expect(await ask(system, 'n1', '/echo/n2/echo', outcome === 'no answer' ? SILENCE_MS : undefined)).toBe(
      outcome,
    );
    await system.heal();
    expect(await ask(system, 'n1', '/echo/n2/echo')).toEqual(ANSWERED);
  });
}
