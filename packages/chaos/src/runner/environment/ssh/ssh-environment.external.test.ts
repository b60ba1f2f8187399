import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { programArgs, until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { cgroupOf, type CpuThrottling } from '../controls/cpu/cgroup.ts';
import type { Bypass, LinkTraffic, NodeExit, ProcessCount } from '../environment.ts';
import { LOCAL_SHELL } from '../shell.ts';
import { HAS_CPU_QUOTAS, HAS_FAKETIME, HAS_TIME_NAMESPACES } from '../testing/has-facilities.test.support.ts';
import type { TimeAnswer } from '../testing/time-server.test.support.ts';
import type { HubOptions } from './hub-runner.test.support.ts';
import { HAS_SSHD, Machines } from './machines.test.support.ts';
import type { SshOptions } from './ssh-options.ts';

const RUNNER = programArgs(new URL('hub-runner.test.support.ts', import.meta.url));
const CUT = { from: 'n1', to: 'n2' };

describe.runIf(HAS_SSHD)('machines over SSH', () => {
  let machines: Machines;

  beforeAll(async () => {
    machines = new Machines();
    await machines.start(2);
  });
  afterAll(() => machines.stop());

  function startRunner() {
    const child = spawn(...machines.enter('hub', [process.execPath, ...RUNNER]), {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      serialization: 'advanced',
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    const directory = mkdtempSync(join(machines.folder, 'run-'));
    const waiting: ((answer: { value?: unknown; error?: object }) => void)[] = [];
    child.on('message', (answer: { id: number }) => waiting[answer.id]?.(answer as object));
    const call = <Value>(name: string, ...args: unknown[]) =>
      new Promise<Value>((resolve, reject) => {
        const id = waiting.push(({ value, error }) =>
          error === undefined ? resolve(value as Value) : reject(Object.assign(new Error(), error)),
        );
        child.send([id - 1, name, args]);
      });
    const create = (ssh: Partial<SshOptions> = {}, more: Partial<HubOptions> = {}) =>
      call('create', {
        nodes: ['n1', 'n2'],
        runId: 'test',
        directory,
        system: {},
        ...more,
        ssh: { hosts: ['m1', 'm2'], config: machines.config, ...ssh },
      });
    const ask = (node: string) =>
      until(`${node} to answer`, () => call<TimeAnswer>('ask', node), { retryOnError: true });
    return { child, directory, call, create, ask };
  }

  const untilClean = () =>
    until('clean machines', () => Promise.resolve(machines.leftovers()), {
      accept: (left) => left.length === 0,
    });

  it('the runner injects faults into remote nodes, and leaves nothing behind', async () => {
    const { call, create, ask, directory } = startRunner();
    await create({}, { system: { user: 'tester', requires: { perl: 'apt-get install perl' } } });
    const first = await ask('n2');
    expect(first.uid).toBe(4242);
    // Lines get their timestamps when they reach this file, so they must be streamed and not wait for a periodic copy.
    await until(
      'the log',
      () => Promise.resolve(readFileSync(join(directory, 'logs', 'n2.log'), 'utf8') !== ''),
      { timeoutMs: 3000 },
    );
    const words = ["it's", '$(id) `id`; *', 'two\nlines', '', '-n', '\\'];
    expect(await call('run', 'n1', ['printf', '%s|', ...words])).toBe(`${words.join('|')}|`);
    const count = () => call<ProcessCount>('processes', 'n2');
    await until('three processes', async () => (await count()).running === 3);

    await call('pause', 'n2');
    expect(await count()).toEqual({ running: 0, stopped: 3 });
    expect(await call('processes', 'n1')).toMatchObject({ stopped: 0 });
    await call('resume', 'n2');
    expect(await ask('n2')).toMatchObject({ pid: first.pid });

    await call('cut', [CUT]);
    expect([await call('probe', CUT), await call('probe', { from: 'n2', to: 'n1' })]).toEqual([false, true]);
    await until(
      'a loss',
      async () => (await call<Map<string, LinkTraffic>>('witness')).get('n1>n2')?.lost !== 0,
    );

    await call('kill', 'n2');
    expect([await count(), await call('listens', 'n2')]).toEqual([{ running: 0, stopped: 0 }, false]);
    await call('restart', 'n2');
    expect((await ask('n2')).pid).not.toBe(first.pid);
    expect(await call('run', 'n2', ['cat', 'set-up'])).toBe('n2');

    await call('pause', 'n1');
    await call('stop');
    expect(readFileSync(join(directory, 'logs', 'n2.log'), 'utf8')).toBe('listening\nlistening\n');
    expect(await call('exits')).toEqual([]);
    await untilClean();
  });

  it('the runner reports a node that has exited, and a connection over a second network', async () => {
    const { call, create, ask } = startRunner();
    for (const number of [1, 2]) {
      const change = (verb: string) =>
        machines.run(`m${number}`, 'ip', 'addr', verb, `10.98.0.${number}/24`, 'dev', 'eth0');
      change('add');
      onTestFinished(() => void change('del'));
    }
    await create({}, { system: { isPlain: true } });
    const { pid } = await ask('n2');
    const dial = (from: string) =>
      call('run', 'n1', [
        'perl',
        '-MIO::Socket::INET',
        '-e',
        `readline IO::Socket::INET->new(PeerAddr => '10.99.0.2:7000', LocalAddr => '${from}')`,
      ]);
    await dial('10.99.0.1');
    expect(await call('bypasses')).toEqual([]);
    await dial('10.98.0.1');
    expect(await call<Bypass[]>('bypasses')).toEqual([{ ...CUT, protocol: 'tcp', port: 7000 }]);

    process.kill(pid, 'SIGKILL');
    const exits = await until('the exit', () => call<NodeExit[]>('exits'), {
      accept: ({ length }) => length > 0,
    });
    expect(exits).toMatchObject([{ node: 'n2', description: 'n2 exited', log: ['listening'] }]);
    await call('stop');
  });

  it.runIf(HAS_CPU_QUOTAS && HAS_FAKETIME && HAS_TIME_NAMESPACES)(
    'the machines undo clock settings and CPU limits after the runner gets SIGKILL',
    async () => {
      const { child, call, create, ask } = startRunner();
      await create({}, { facilities: ['clock', 'cpu'], system: { user: 'tester' } });
      const before = await ask('n1');
      await call('setClock', 'n1', { offsetMs: 86_400_000, rate: 1, clocks: 'wall' });
      await until('the jump', async () => (await ask('n1')).time >= before.time + 86_400);
      expect(await call('readClock', 'n1')).toMatchObject({ wallOffsetMs: 86_400_000 });
      expect((await ask('n2')).time).toBeLessThan(before.time + 86_400);

      await call('monotonic.shift', 'n2', 1e6);
      await call('kill', 'n2');
      await call('restart', 'n2');
      expect((await ask('n2')).uptime).toBeGreaterThanOrEqual(before.uptime + 1e6);
      expect(await call('monotonic.offsets', 'n2')).toContain(1e6);

      await call('cpu.limit', 'n1', 0.001);
      await until(
        'throttling',
        async () => (await call<CpuThrottling>('cpu.throttling', 'n1')).throttledPeriods > 0,
      );
      const { path } = await cgroupOf(LOCAL_SHELL, before.pid);
      expect(path).toContain('seaworthy-');
      await call('cut', [CUT]);
      await call('pause', 'n2');
      child.kill('SIGKILL');
      await untilClean();
      expect(existsSync(path)).toBe(false);
    },
  );

  it('a machine that loses contact with the runner cleans up on its own, and the run fails', async () => {
    const { call, create, ask } = startRunner();
    await create({ timeoutMs: 12_000 });
    await ask('n2');
    await call('cut', [CUT]);
    machines.run('hub', 'ip', 'link', 'set', 'm2', 'nomaster');
    onTestFinished(() => void machines.run('hub', 'ip', 'link', 'set', 'm2', 'master', 'hub'));
    await until('m2 to be clean', async () => !machines.leftovers().join().includes('m2:'), {
      intervalMs: 500,
    });
    const lost = { code: 'environment_failed', message: expect.stringContaining('m2 was lost') as string };
    await expect(call('stop')).rejects.toMatchObject(lost);
    await untilClean();
  });

  it('the runner names the host and the cause if a machine cannot be used', async () => {
    const { create } = startRunner();
    const { folder } = machines;
    const refuses = async (cause: RegExp, ...args: Parameters<typeof create>) => {
      const message = expect.stringMatching(cause) as string;
      await expect(create(...args)).rejects.toMatchObject({ code: 'environment_unavailable', message });
      await untilClean();
    };
    await refuses(/host 10.99.0.254 .* refuses the connection/, { hosts: ['m1', '10.99.0.254'] });
    // A name with an empty label fails to resolve without a query to a name server.
    await refuses(/host no\.\.such .* name cannot be resolved/, { hosts: ['m1', 'no..such'] });
    await refuses(/host m1 .* key is not known/, { options: { UserKnownHostsFile: '/dev/null' } });
    await refuses(/host m1 .* key has changed/, {
      options: { UserKnownHostsFile: `${folder}/changed_hosts` },
    });
    await refuses(/host m1 .* asks for a password/, {
      options: { PubkeyAuthentication: 'no', BatchMode: 'no' },
    });
    await refuses(/host tester@m2 .* not root and .* sudo/, { hosts: ['m1', 'tester@m2'] });
    await refuses(/m1 and root@m1 both have the address 10.99.0.1/, { hosts: ['m1', 'root@m1'] });
    await refuses(
      /nothing is not installed on m1.*apt-get install it/,
      {},
      { system: { requires: { nothing: 'apt-get install it' } } },
    );
    await refuses(/program nothing was not found on m1/, {}, { system: { program: 'nothing' } });
    await refuses(/user stranger does not exist on m1/, {}, { system: { user: 'stranger' } });
    await refuses(
      /host m1 .* port 22\/tcp is already in use/,
      {},
      { system: { ports: { client: 7000, peer: 22 } } },
    );
  });
});
