import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { clockDrift } from '../../../nemesis/faults/clock/clock-drift.ts';
import { clockJump } from '../../../nemesis/faults/clock/clock-jump.ts';
import { clockShift } from '../../../nemesis/faults/clock/clock-shift.ts';
import { contextOf, LEADER } from '../../../nemesis/testing/play.test.support.ts';
import type { SystemDefinition } from '../../define-system.ts';
import type { Environment } from '../../environment.ts';
import { findProgram, pathWithSbin } from '../../find-program.ts';
import { HAS_FAKETIME, HAS_TIME_NAMESPACES } from '../../testing/has-facilities.test.support.ts';
import { hasNamespaces } from '../../testing/has-namespaces.test.support.ts';
import { startTimeServers } from '../../testing/start-time-servers.test.support.ts';
import { askTime, timeServerCommand } from '../../testing/time-server.test.support.ts';

const HAS_NAMESPACES = hasNamespaces();
const DAY_MS = 86_400_000;
const JUMP = { target: LEADER, setting: { offsetMs: -DAY_MS, rate: 1, clocks: 'wall' } } as const;
const has = (program: string): boolean => findProgram(program, pathWithSbin()) !== undefined;

const etcd = (wrapper: readonly string[] = []): Partial<SystemDefinition> => ({
  command: ({ host }) => [
    ...[...wrapper, 'etcd', '--data-dir=.'],
    ...[`--listen-client-urls=http://${host}:7000`, `--advertise-client-urls=http://${host}:7000`],
  ],
});

/** Answers with its two clocks after a sleep, and otherwise never asks for the time of day. */
const python: Partial<SystemDefinition> = {
  command: ({ host }) => [
    ...['python3', '-c'],
    `import json, os, socket, time
server = socket.create_server(('${host}', 7000))
while True:
  with server.accept()[0] as client:
    time.sleep(0.001)
    client.send(json.dumps({'time': time.time(), 'uptime': time.monotonic(), 'pid': os.getpid()}).encode())`,
  ],
};

/**
 * A server that answers with the measured duration of a 0.2 s wait. It waits on a condition variable that uses the
 * monotonic clock, as a JVM does.
 */
const timedWait: Partial<SystemDefinition> = {
  command: ({ host }) => [
    ...['python3', '-c'],
    `import ctypes, json, socket, time
c = ctypes.CDLL(None)
attributes, condition, mutex = (ctypes.create_string_buffer(64) for _ in range(3))
c.pthread_condattr_setclock(attributes, time.CLOCK_MONOTONIC)
c.pthread_cond_init(condition, attributes)
c.pthread_mutex_lock(mutex)
server = socket.create_server(('${host}', 7000))
while True:
  with server.accept()[0] as client:
    begin = time.monotonic_ns()
    c.pthread_cond_timedwait(condition, mutex, (ctypes.c_long * 2)(*divmod(begin + 200000000, 10**9)))
    client.send(json.dumps({'time': (time.monotonic_ns() - begin) / 1e9}).encode())`,
  ],
};

/**
 * A server that answers with its wall clock, and with the measured duration of a timer whose deadline was 0.05 s ahead
 * on the monotonic clock.
 */
const timer: Partial<SystemDefinition> = {
  command: ({ host }) => [
    ...['python3', '-c'],
    `import ctypes, json, select, socket, time
c = ctypes.CDLL(None)
timer = c.timerfd_create(time.CLOCK_MONOTONIC, 0)
server = socket.create_server(('${host}', 7000))
while True:
  with server.accept()[0] as client:
    now, begin = time.time(), time.monotonic_ns()
    if c.timerfd_settime(timer, 1, (ctypes.c_long * 4)(0, 0, *divmod(begin + 50000000, 10**9)), None) == 0:
      select.select([timer], [], [])
    client.send(json.dumps({'time': now, 'uptime': (time.monotonic_ns() - begin) / 1e9}).encode())`,
  ],
};

/**
 * A server that answers with its wall clock, and with the measured duration of a sleep whose deadline was 0.05 s ahead
 * on the wall clock.
 */
const wallSleep: Partial<SystemDefinition> = {
  command: ({ host }) => [
    ...['python3', '-c'],
    `import ctypes, json, socket, time
c = ctypes.CDLL(None)
server = socket.create_server(('${host}', 7000))
while True:
  with server.accept()[0] as client:
    begin, now = time.monotonic(), time.time_ns()
    c.clock_nanosleep(time.CLOCK_REALTIME, 1, (ctypes.c_long * 2)(*divmod(now + 50000000, 10**9)), None)
    client.send(json.dumps({'time': now / 1e9, 'uptime': time.monotonic() - begin}).encode())`,
  ],
};

/** Answers with the system time of `module`. The default time warp mode depends on the version, so `flags` names one. */
const erlang = (module: 'os' | 'erlang', flags = '+C no_time_warp'): Partial<SystemDefinition> => ({
  command: () => [
    ...['erl', ...flags.split(' '), '-noinput', '-eval'],
    `{ok, Server} = gen_tcp:listen(7000, []),
(fun Serve() ->
  {ok, Client} = gen_tcp:accept(Server),
  gen_tcp:send(Client, io_lib:format("{~p:~p}", ["time", ${module}:system_time(millisecond) / 1000])),
  gen_tcp:close(Client),
  Serve()
end)().`,
  ],
});

describe.runIf(HAS_NAMESPACES && HAS_FAKETIME && has('erl'))('the wall clock of an Erlang program', () => {
  const CAVEAT = expect.stringContaining('erlang:system_time follows it at once only with') as string;
  const status: SystemDefinition['status'] = async ({ id, url }) => {
    const { time } = await askTime({ id, clientUrl: url });
    return { isLeader: true, clock: { wallMs: time * 1000, monotonicMs: 0 } };
  };

  it.for([
    ['has evidence that names the clock that moves', erlang('os'), { status: 'installed', evidence: CAVEAT }],
    [
      'is indeterminate, with the reason, if time correction hides the jump',
      { ...erlang('erlang'), status },
      { status: 'indeterminate', reason: CAVEAT },
    ],
    [
      'jumps with the flags that the reason names',
      { ...erlang('erlang', '+C multi_time_warp +c false'), status },
      { status: 'installed' },
    ],
  ] as const)('%s', async ([, system, expected]) => {
    const { environment, ask } = await startTimeServers(system, ['clock']);
    const context = contextOf(environment, 'n1');
    const jump = await clockJump.prepare(JUMP, context);
    await clockJump.start(jump, context);
    if (expected.status === 'installed')
      await until('the jump', async () => (await ask(0)).time * 1000 < Date.now() - DAY_MS / 2);
    expect(await clockJump.evidence(jump, context)).toMatchObject(expected);
  });
});

describe.runIf(HAS_NAMESPACES && HAS_FAKETIME)('the wall clock of a native program', () => {
  it.runIf(has('python3'))(
    'can be controlled without affecting timed waits on the monotonic clock',
    async () => {
      const { ask } = await startTimeServers(timedWait, ['clock']);
      expect((await ask(0)).time).toBeGreaterThanOrEqual(0.2);
    },
  );

  it('jumps and drifts on a single node, even if the system reports no status', async () => {
    const { environment, ask } = await startTimeServers({}, ['clock'], 2);
    const aheadMs = async (node = 0) => (await ask(node)).time * 1000 - Date.now();
    const context = contextOf(environment, 'n1');
    expect(await clockJump.unsupported?.(environment)).toBeUndefined();
    const jump = await clockJump.prepare(JUMP, context);
    await clockJump.start(jump, context);
    await until('the jump', async () => (await aheadMs()) < -DAY_MS / 2);
    expect(await aheadMs(1)).toBeGreaterThan(-DAY_MS / 2);
    expect(await clockJump.evidence(jump, context)).toMatchObject({
      status: 'installed',
      evidence: 'a process of n1 applied an offset of -86400000 ms from libfaketime',
    });
    await clockJump.stop(jump, context);
    expect(await aheadMs()).toBeGreaterThan(-DAY_MS / 2);
    expect(await clockJump.leftOver?.(jump, context)).toBeUndefined();

    const drift = await clockDrift.prepare(
      { ...JUMP, setting: { offsetMs: 0, rate: 10, clocks: 'wall' } },
      context,
    );
    await clockDrift.start(drift, context);
    await until('the drift', async () => (await aheadMs()) > 10_000);
    await until(
      'its evidence',
      async () => (await clockDrift.evidence(drift, context)).status === 'installed',
    );
    await clockDrift.stop(drift, context);
    expect(await aheadMs()).toBeLessThanOrEqual(0);
  });

  it.runIf(has('python3'))('counts as moved only once the program has read the time', async () => {
    const { environment, ask } = await startTimeServers(python, ['clock']);
    await ask(0);
    const context = contextOf(environment, 'n1');
    const jump = await clockJump.prepare(JUMP, context);
    await clockJump.start(jump, context);
    expect(await clockJump.evidence(jump, context)).toMatchObject({
      status: 'indeterminate',
      reason: expect.stringContaining('no process of n1 asked') as string,
    });
    expect((await ask(0)).time * 1000).toBeLessThan(Date.now() - DAY_MS / 2);
    expect(await clockJump.evidence(jump, context)).toMatchObject({ status: 'installed' });

    const variables = await readFile(`/proc/${(await ask(0)).pid}/environ`, 'utf8');
    const file = /FAKETIME_TIMESTAMP_FILE=([\w/-]+)/.exec(variables)?.[1] ?? '';
    expect(existsSync(file)).toBe(true);
    await environment.stop();
    expect(existsSync(file)).toBe(false);
  });

  const isolated = ({ command }: Partial<SystemDefinition>): Partial<SystemDefinition> => ({
    command: (node) => ['python3', '-I', ...(command?.(node) as string[]).slice(1)],
  });

  it.runIf(has('python3'))('moves for a Python program that ignores PYTHONPATH and sleeps', async () => {
    const { environment, ask } = await startTimeServers(isolated(python), ['clock']);
    await environment.setClock('n1', JUMP.setting);
    await until('the jump', async () => (await ask(0)).time * 1000 < Date.now() - DAY_MS / 2);
  });

  it.runIf(has('python3'))('also applies to the deadline of a sleep on the wall clock', async () => {
    const { environment, ask } = await startTimeServers(wallSleep, ['clock']);
    await environment.setClock('n1', JUMP.setting);
    await until('the jump', async () => (await ask(0)).time * 1000 < Date.now() - DAY_MS / 2);
    expect((await ask(0)).uptime).toBeGreaterThanOrEqual(0.04);
  });

  it.runIf(has('python3'))('jumps without affecting a monotonic timer in Python', async () => {
    const { environment, ask } = await startTimeServers(isolated(timer), ['clock']);
    await environment.setClock('n1', { ...JUMP.setting, offsetMs: DAY_MS });
    await until('the jump', async () => (await ask(0)).time * 1000 > Date.now() + DAY_MS / 2);
    expect((await ask(0)).uptime).toBeGreaterThanOrEqual(0.05);
  });

  it.runIf(has('python3'))(
    "is controlled without dropping the runner's own PYTHONPATH and LD_PRELOAD",
    async () => {
      vi.stubEnv('PYTHONPATH', '/own');
      vi.stubEnv('LD_PRELOAD', 'libm.so.6');
      onTestFinished(() => void vi.unstubAllEnvs());
      const { ask } = await startTimeServers(python, ['clock']);
      const variables = await readFile(`/proc/${(await ask(0)).pid}/environ`, 'utf8');
      expect(variables).toMatch(/PYTHONPATH=[^=]*\/own/);
      expect(variables).toMatch(/LD_PRELOAD=[^=]* libm\.so\.6/);
    },
  );

  const behind = (script: string): Partial<SystemDefinition> => ({
    command: (node) => ['sh', '-c', script, 'sh', ...timeServerCommand(node)],
  });
  const redis: Partial<SystemDefinition> = {
    command: ({ host }) => ['redis-server', '--bind', host, '--port', '7000'],
  };

  it.for([
    ['a Go program', 'etcd', etcd(), /etcd is a Go program/],
    ['a Go program behind a script', 'etcd', etcd(['sh', '-c', '"$@"; true', 'sh']), /etcd is a Go program/],
    [
      'a command that drops the library',
      'sh',
      behind('exec env -u LD_PRELOAD "$@"'),
      /no process has loaded/,
    ],
    [
      'a program that ends with it',
      'sh',
      behind('[ -z "$LD_PRELOAD" ] && exec "$@"'),
      /started again without/,
    ],
    [
      'a program that deadlocks with it',
      'python3',
      behind('[ -z "$LD_PRELOAD" ] && exec "$@"; python3 -c "import threading; threading.Event().wait()"'),
      /n\d deadlocked with libfaketime/,
    ],
  ] as const)(
    'is left alone if libfaketime cannot be used, and the node still runs: %s',
    async ([, program, system, reason], { skip }) => {
      skip(!has(program));
      const { environment } = await startTimeServers(system, ['clock']);
      expect(await clockJump.unsupported?.(environment)).toMatch(reason);
      expect(environment.caveats).toHaveLength(/started again|deadlocked/.test(reason.source) ? 1 : 0);
    },
  );

  it.runIf(has('redis-server'))(
    'is left alone if controlling it would prevent Redis from starting',
    async () => {
      const { environment } = await startTimeServers(redis, ['clock']);
      // Later versions of libfaketime work with jemalloc, so the fault may also be supported.
      expect((await clockJump.unsupported?.(environment)) ?? 'jemalloc').toContain('jemalloc');
    },
  );

  it('is not touched if the run does not ask for the clock facility', async () => {
    const { environment, ask } = await startTimeServers();
    expect(await readFile(`/proc/${(await ask(0)).pid}/maps`, 'utf8')).not.toContain('faketime');
    expect(await clockJump.unsupported?.(environment)).toContain('asked for by name');
  });
});

describe.runIf(HAS_NAMESPACES && HAS_TIME_NAMESPACES)('clock-shift', () => {
  const SECONDS = 50 * 86_400;

  async function shift(environment: Environment) {
    const context = contextOf(environment, 'n1');
    const state = await clockShift.prepare({ target: LEADER, seconds: SECONDS }, context);
    expect(await clockShift.evidence(state, context)).toMatchObject({ status: 'indeterminate' });
    await clockShift.start(state, context);
    await until('n1 to listen', () => environment.listens?.('n1'));
    expect(await clockShift.evidence(state, context)).toMatchObject({ status: 'installed' });
    return () => clockShift.stop(state, context);
  }

  it.runIf(has('python3'))(
    'moves the monotonic clock that the program reads, until the fault ends',
    async () => {
      const { environment, ask } = await startTimeServers(python);
      const before = (await ask(0)).uptime;
      const stop = await shift(environment);
      expect((await ask(0)).uptime).toBeGreaterThan(before + SECONDS);
      const { pid } = await ask(0);
      await stop();
      expect(existsSync(`/proc/${pid}`)).toBe(false);
      expect((await ask(0)).uptime).toBeLessThan(before + SECONDS);
    },
  );

  it.runIf(has('etcd'))('works on a Go program', async () => {
    await shift((await startTimeServers(etcd())).environment);
  });
});
