import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';

import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { hasNamespaces } from '../environment/testing/has-namespaces.test.support.ts';
import { runShop } from '../environment/testing/shop.test.support.ts';
import * as faults from '../nemesis/faults/factories.ts';
import { connectionReset } from '../nemesis/faults/network/connection-reset.ts';
import type { Fault } from '../nemesis/interface/fault.ts';
import { connectSystem } from './connect-system.ts';
import {
  ANSWERED,
  ask,
  echo,
  ECHO_SERVICE,
  echoSystem,
  open,
  SILENCE_MS,
  testFaultsBetweenNodes,
} from './echo-system.test.support.ts';
import type { RunningSystem } from './running-system.ts';
import { startSystem } from './start-system.ts';

const RUNNER = new URL('../../../dist/runner/index.js', import.meta.url).href;

/** The output of a module that has imported the runner. It must end by itself. */
async function runProgram(text: string): Promise<string> {
  const program = `import { connectSystem, faults, startSystem } from '${RUNNER}';\n${text}`;
  const options = { timeout: 50_000, killSignal: 'SIGKILL' } as const;
  return (
    await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], options)
  ).stdout.trim();
}

describe.runIf(hasNamespaces())('in network namespaces', () => {
  let system: RunningSystem;

  beforeAll(async () => {
    system = await startSystem({ system: echoSystem, nodes: 2, env: 'namespaces' });
  });
  afterEach(() => system.heal());
  afterAll(() => system.stop());

  describe('a fault between nodes', () => testFaultsBetweenNodes(() => system, { shapes: true }));

  it('a repeated reset lets new connections work until the next reset', async () => {
    const reset = connectionReset();
    const repeated: Fault = {
      ...reset,
      plan: (context) => reset.plan({ ...context, preset: { everyMs: 200 } }),
    };
    await system.inject(repeated, 'n2');
    await vi.waitFor(async () => expect(await ask(system, 'n1', '/echo/n2/echo')).toEqual(ANSWERED), 20_000);
    await ask(system, 'n2', '/errors');
    await vi.waitFor(async () => {
      await ask(system, 'n1', '/echo/n2/echo');
      expect(await ask(system, 'n2', '/errors')).toContain('ECONNRESET');
    }, 20_000);
  });

  it("a node that vanishes does not close its peer's connection", async () => {
    // Start a separate system. In the shared system, a connection from an earlier test may still be repeating its
    // handshake.
    await using own = await startSystem({ system: echoSystem, nodes: 2, env: 'namespaces' });
    await ask(own, 'n1', '/echo/n2/echo');
    await own.inject('vanish', 'n2');
    await own.heal();
    expect(await ask(own, 'n1', '/states')).toContain('01');
    expect(await ask(own, 'n2', '/states')).toEqual([]);
    expect(await ask(own, 'n1', '/echo/n2/echo')).toEqual(ANSWERED);
  });

  it('another process can inject faults and read logs through connectSystem', async () => {
    const output = await runProgram(`const system = await connectSystem('${await system.share()}');
      await fetch(system.node('n1').url + '/from-afar');
      await system.inject(faults.partition({ port: 'http' }), { between: ['@test', 'n1'] });
      const cut = await fetch(system.node('n1').url, { signal: AbortSignal.timeout(${SILENCE_MS}) }).catch(({ name }) => name);
      const refusal = await system.inject('kil', 'n1').catch(({ name, code }) => name + ' ' + code);
      console.log(cut, refusal, (await system.logs('n1')).includes('/from-afar'));
      await system.inject('kill', 'n2');`);
    const next = await connectSystem(await system.share());
    expect(await echo(open(next, 'n2')).finally(() => next.stop())).toEqual(ANSWERED);
    expect(output).toBe('TimeoutError ChaosError bad_arguments true');
    expect(await ask(system, 'n1', '/errors')).not.toBe('no answer');
  });

  it('stopping a handle from connectSystem heals only the faults that it injected', async () => {
    await system.inject('connection-reset', { between: ['@test', 'n1'] });
    const connected = await connectSystem(await system.share());
    await connected.inject('connection-reset', { between: ['@test', 'n2'] });
    await connected.stop();
    expect([await echo(open(system, 'n1')), await echo(open(system, 'n2'))]).toEqual([
      'ECONNRESET',
      ANSWERED,
    ]);
  });

  it('connectSystem refuses a wrong or missing address', async () => {
    const address = (await system.share()).replace(/\w+$/, '0'.repeat(32));
    await expect(connectSystem(address)).rejects.toMatchObject({ code: 'environment_unavailable' });
    await expect(connectSystem(undefined)).rejects.toMatchObject({ code: 'bad_arguments' });
  });

  it('a run finds evidence that each of its network faults took effect', async () => {
    const clients = ['app1', 'app2'].map((to) => ({ from: '@test', to }));
    const nemesis = [
      faults.connectionReset({ port: 'sql' }),
      faults.partition({ port: 5432 }),
      faults.latency({ ms: 20, on: clients }),
    ];
    const { results } = await runShop({ nemesis, interval: 2, timeLimit: 13 });
    expect(results.reasons).toEqual([]);
    expect(results.verdict).toBe('valid');
  });
});

it('a program that forgets stop() ends, and leaves nothing behind', async () => {
  const output = await runProgram(`
    const command = ({ id, nodes, dataDir }) => {
      console.log(dataDir);
      return [process.execPath, ${JSON.stringify(ECHO_SERVICE)}, id, JSON.stringify(Object.fromEntries(nodes.map((node) => [node.id, node])))];
    };
    const system = await startSystem({ system: { name: 'echo', ports: ${JSON.stringify(echoSystem.ports)}, command }, nodes: 2 });
    await system.share();
    await fetch(system.node('n1').url + '/echo/n2/echo');
    await system.inject('partition-flapping', 'n2');`);
  expect(new Set(output.split('\n').map((folder) => folder !== '' && !existsSync(folder)))).toEqual(
    new Set([true]),
  );
});
