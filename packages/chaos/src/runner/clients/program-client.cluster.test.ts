import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { programArgs, TestProcess, until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { endpointOf } from '../environment/endpoint.ts';
import { stateOf } from '../environment/testing/process-state.test.support.ts';
import type { Outcome } from '../history/operation.ts';
import type { Connection } from './connection.ts';
import { programClient } from './program-client.ts';

const NODE = endpointOf({ id: 'n1', clientUrl: 'http://127.0.0.1:1', ports: { client: 1, 'admin-ui': 2 } });
const OK = `echo '{"type":"ok"}'`;

interface Started {
  readonly connection: Connection;
  readonly log: string;
  add(signal?: AbortSignal): Promise<Outcome>;
}

async function start(script: string): Promise<Started> {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-client-'));
  const context = { process: 4, nodes: [NODE], timeoutMs: 500, directory, isolation: 'causal' } as const;
  const connection = await programClient(['sh', '-c', script])(NODE, context);
  onTestFinished(async () => {
    await Promise.allSettled([connection.close?.()]);
    rmSync(directory, { recursive: true });
  });
  return {
    connection,
    log: join(directory, 'logs', 'client.log'),
    add: async (signal = new AbortController().signal) =>
      await connection.invoke({ f: 'add', key: 'k', value: 1 }, signal),
  };
}

async function loggedPid(log: string): Promise<number> {
  return await until(
    'a process id',
    () => existsSync(log) && Number(readFileSync(log, 'utf8').split(': ')[1]),
  );
}

function badClient(message: RegExp): object {
  return { code: 'bad_client', message: expect.stringMatching(message) as unknown };
}

describe.skipIf(process.platform !== 'linux')('a client program', () => {
  it('receives its node and its operations, and its answers may have Windows formatting', async () => {
    const variables =
      '$CHAOS_NODE $CHAOS_HOST $CHAOS_PORT $CHAOS_PORT_ADMIN_UI $CHAOS_NODES $CHAOS_PROCESS $CHAOS_ISOLATION';
    const { add } = await start(
      `while read -r op; do printf '\\357\\273\\277\\r\\n{"type":"ok","value":[%s,"%s"]}\\r\\n\\n' "$op" "${variables}"; done`,
    );
    await add();
    expect((await add()).value).toEqual([
      { id: 2, f: 'add', key: 'k', value: 1 },
      'n1 127.0.0.1 1 2 n1=127.0.0.1:1 4 causal',
    ]);
  });

  it('counts as broken if it prints garbage', async () => {
    const { add } = await start('read -r op; echo hello; cat');
    await expect(add()).rejects.toMatchObject(badClient(/printed `hello`/));
  });

  it('counts as broken if it prints an endless line', async () => {
    const { add } = await start('cat /dev/zero');
    await expect(add()).rejects.toMatchObject(badClient(/more than 64 MiB/));
  });

  it('counts as broken if it answers twice, even after the last operation', async () => {
    const { add, connection } = await start(`read -r op; ${OK}; read -r end; ${OK}`);
    await add();
    await expect(connection.close?.()).rejects.toMatchObject(badClient(/while no operation was open/));
  });

  it('counts as broken if it always crashes before answering', async () => {
    const { add, connection } = await start('echo no driver >&2; exit 3');
    await expect(add()).rejects.toThrow(new Error('the client program exited with code 3'));
    expect(() => connection.teardown?.(AbortSignal.abort())).toThrow(/exited with code 3.*\n.*\nno driver$/);
  });

  it('is started again if it exits between two operations', async () => {
    const { add, log } = await start(`echo $$ >&2; read -r op; ${OK}`);
    await add();
    const pid = await loggedPid(log);
    await until('the program to be reaped', () => !existsSync(`/proc/${pid}`));
    expect(await add()).toEqual({ type: 'ok' });
  });

  it('is given time to start up before it gets its first operation', async () => {
    const { log } = await start('i=0; while [ $i -lt 30000 ]; do i=$((i+1)); done; echo ready >&2; cat');
    expect(readFileSync(log, 'utf8')).toBe('process 4 (n1): ready\n');
  });

  it('is killed with its daemons after a timeout', async () => {
    const { add, log, connection } = await start(`(setsid sh -c 'echo $$ >&2; exec sleep 600' &); sleep 600`);
    const timeout = new AbortController();
    const adding = add(timeout.signal);
    const pid = await loggedPid(log);
    timeout.abort(new DOMException('late', 'TimeoutError'));
    await expect(adding).rejects.toThrow('late');
    await connection.close?.();
    expect(stateOf(pid)).toBe('gone');
    expect(() => connection.teardown?.(timeout.signal)).toThrow(/never answered.*flush/);
  });

  it('cannot fill the disk with its standard error', async () => {
    const { add, log } = await start(`read -r op; head -c 20000000 /dev/zero >&2; ${OK}; cat`);
    await add();
    expect(statSync(log).size).toBeLessThan(9_000_000);
  });

  it('does not outlive a runner that is killed', async () => {
    const program = programArgs(new URL('program-runner.test.support.ts', import.meta.url));
    const runner = new TestProcess(process.execPath, program, { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void runner.child.kill('SIGKILL'));
    const pid = Number(await runner.until('the id of the program', ({ lines }) => lines[0]));
    expect(stateOf(pid)).not.toBe('gone');
    runner.child.kill('SIGKILL');
    await until('the program to end', () => stateOf(pid) === 'gone');
  });
});
