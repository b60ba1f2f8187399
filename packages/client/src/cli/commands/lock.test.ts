import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startKeysCli, type KeysCli } from '../keys-cli.test.support.ts';
import { untilShown } from '../../testing/until-shown.test.support.ts';
import { VirtualClock } from '../../testing/virtual-clock.test.support.ts';
import { systemClock } from '../../system/clock.ts';
import { supervise } from '../subprocess/supervise.ts';

let kv: KeysCli;
let folder: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'seaworthy-lock-'));
  kv = await startKeysCli();
});

afterEach(async () => {
  await kv[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

/** A shell script that creates the file `begun` between running `before` and `after`. */
const script = (before: string, after = ''): readonly string[] => [
  ...['sh', '-c', `${before}\n: > ${join(folder, 'begun')}\n${after}`],
];
const begun = () => until('the command to start', () => existsSync(join(folder, 'begun')));
const WAIT = 'while :; do sleep 0.01; done';

function isRunning(stat: string): boolean {
  try {
    return !readFileSync(stat, 'latin1').includes(') Z ');
  } catch {
    return false;
  }
}

/** Gives the command's client a clock that only the test advances, so that a busy machine does not end its lease. */
function stopClock(): VirtualClock {
  const clock = new VirtualClock();
  vi.spyOn(systemClock, 'monotonicNow').mockImplementation(() => clock.monotonicNow());
  vi.spyOn(systemClock, 'schedule').mockImplementation((delayMs, run) => clock.schedule(delayMs, run));
  onTestFinished(() => void vi.restoreAllMocks());
  return clock;
}

describe('lease', () => {
  it('grants, renews, shows, lists and revokes leases', async () => {
    expect(await kv.out('lease', 'grant', '30s')).toBe('1\n');
    await kv.out('put', '--lease', '1', 'a', 'x');
    expect(await kv.out('lease', 'show', '1')).toBe('lease 1: 30 s of 30 s left\na\n');
    expect(await kv.out('lease', 'renew', '1', '--json')).toContain('"ttlMs":30000');
    expect(await kv.out('lease', 'list')).toBe('1\n');
    expect(await kv.out('lease', 'revoke', '1')).toBe('lease 1 ended, 1 key deleted\n');
    for (const command of ['renew', 'show', 'revoke', 'keep'])
      expect(await kv.cli('lease', command, '1')).toMatchObject({
        code: 3,
        stdout: '',
        stderr: '(no lease 1)\n',
      });
    expect((await kv.cli('put', '--lease', '1', 'a', 'x')).stderr).toMatch(/\(lease_not_found\)/);
  });

  it('keep renews a lease until Ctrl-C, or until the lease ends for another reason', async () => {
    await kv.out('lease', 'grant', '30ms');
    const renewals = () => kv.server.received.filter(({ command }) => command.request.op === 'txn').length;
    let interrupt = (): void => undefined;
    const keep = (type: () => Promise<void>) =>
      kv.run({
        args: ['lease', 'keep', '1'],
        onInterruptible: (run) => (interrupt = run),
        type: async (keys) => {
          const before = renewals();
          await until('three more renewals', () => renewals() > before + 2);
          await type();
          keys.end();
        },
      });
    expect(await keep(async () => interrupt())).toMatchObject({ code: 130, stderr: '' });
    expect(await keep(async () => kv.model.end(1))).toMatchObject({ code: 3 });
  });
});

describe('lock', () => {
  it("runs a command with the fencing token in its environment, and returns the command's exit code", async () => {
    await kv.out('put', 'k', 'v');
    const command = [
      'sh',
      '-c',
      'test "$SEAWORTHY_LOCK_KEY" = jobs/00000000000001 && exit $SEAWORTHY_LOCK_TOKEN',
    ];
    expect(await kv.cli('lock', 'jobs', '--', ...command)).toMatchObject({ code: 2, stdout: '', stderr: '' });
    expect(kv.model.leases.size).toBe(0);
  });

  it('forwards signals, and waits for the command to react', async () => {
    const ended = kv.run({
      args: ['lock', 'jobs', '--', ...script('trap "exit 9" TERM', WAIT)],
      onSignalable: (send) => {
        void begun().then(() => {
          send('SIGTERM');
        });
      },
    });
    expect(await ended).toMatchObject({ code: 9 });
    expect(kv.model.leases.size).toBe(0);
  });

  it("holds the lock until the command's background processes have ended", async () => {
    const [go, done] = [join(folder, 'go'), join(folder, 'done')];
    const worker = `(while [ ! -e ${go} ]; do sleep 0.01; done; : > ${done}) >/dev/null 2>&1 &`;
    const ended = kv.cli('lock', 'jobs', '--', ...script(worker));
    await begun();
    expect((await kv.cli('lock', 'jobs', '--timeout', '500ms', '--', 'true')).code).toBe(1);
    writeFileSync(go, '');
    expect(await ended).toMatchObject({ code: 0 });
    expect(existsSync(done)).toBe(true);
  });

  it('stops the remaining processes of a signalled command before it releases the lock', async () => {
    const stopped = join(folder, 'stopped');
    const worker = script(`trap ": > ${stopped}; exit" TERM`, WAIT);
    const ended = await supervise('sh', ['-c', '"$@"; true', 'sh', ...worker], {
      env: process.env,
      ownsTerminal: true,
      lost: new AbortController().signal,
      onStart: (pass) => void begun().then(() => pass('SIGTERM')),
    });
    expect([ended, existsSync(stopped)]).toEqual([143, true]);
  });

  it('ends the command if the lock is lost', async () => {
    const clock = stopClock();
    const ended = kv.cli('lock', 'jobs', '--ttl', '150ms', '--', ...script('', WAIT));
    await begun();
    kv.model.end(1);
    await clock.advance(75);
    const { code, stderr } = await ended;
    expect(code).toBe(1);
    expect(stderr).toMatch(/no longer holding jobs: .*\(lease_not_found\)\n$/);
  });

  it.runIf(process.platform === 'linux').each([300, 10_000])(
    'has ended a command that ignores SIGTERM, and its child, before a lease of %d ms can end',
    async (ttlMs) => {
      const clock = stopClock();
      const [told, childId] = [join(folder, 'told'), join(folder, 'child')];
      const before = `trap "" TERM; sleep 60 & echo $! > ${childId}; trap ": > ${told}" TERM`;
      const ended = kv.cli(
        'lock',
        'jobs',
        '--ttl',
        `${ttlMs}ms`,
        '--',
        ...script(`exec 2>/dev/null; ${before}`, WAIT),
      );
      await begun();
      kv.server.onRequest = () => undefined;
      await clock.advance(0.75 * ttlMs);
      await until('the command to get SIGTERM', () => existsSync(told));
      await clock.advance(0.2 * ttlMs);
      const stat = `/proc/${readFileSync(childId, 'utf8').trim()}/stat`;
      await until('the child to end', () => !isRunning(stat));
      await clock.advance(ttlMs + 5000);
      expect(await ended).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/no longer holding jobs/) as string,
      });
    },
  );

  it('reports a command that cannot be run, and releases the lock', async () => {
    const missing = await kv.cli('lock', 'jobs', '--', join(folder, 'none'));
    expect(missing).toMatchObject({ code: 127 });
    expect(missing.stderr).toMatch(/no such command/);
    expect(await kv.cli('lock', 'jobs', '--', folder)).toMatchObject({ code: 126 });
    expect(kv.model.leases.size).toBe(0);
  });

  it('holds the lock until it receives a signal if no command is given', async () => {
    let send: (signal: NodeJS.Signals) => void = () => undefined;
    const { code, stdout } = await kv.run({
      args: ['lock', 'jobs'],
      onSignalable: (given) => (send = given),
      type: async (keys, screen) => {
        await untilShown(screen, 'token 1');
        const late = await kv.cli('lock', 'jobs', '--timeout', '1s', '--', 'true');
        expect([late.code, late.stderr]).toEqual([1, expect.stringMatching(/not free.*\(timeout\)/)]);
        const waiting = kv.run({
          args: ['lock', 'jobs'],
          onSignalable: (interrupt) => {
            void until(
              'the waiter to queue',
              () => kv.model.leases.size === 2 && kv.model.keys.size === 2,
            ).then(() => {
              interrupt('SIGINT');
            });
          },
        });
        expect(await waiting).toMatchObject({ code: 130, stdout: '', stderr: '' });
        send('SIGTERM');
        keys.end();
      },
    });
    expect([code, stdout]).toEqual([143, 'holding jobs, token 1; Ctrl-C releases it\n']);
    expect(kv.model.leases.size).toBe(0);
  });

  it.runIf(process.platform === 'linux')(
    'also stops the processes that the command has started',
    async () => {
      const lost = new AbortController();
      const inner = script(`trap "touch ${folder}/told; exit" TERM`, WAIT);
      const ended = supervise('sh', ['-c', '"$@" 2>/dev/null; true', 'outer', ...inner], {
        env: process.env,
        ownsTerminal: true,
        lost: lost.signal,
        onStart: () => undefined,
      });
      await begun();
      lost.abort();
      await ended;
      expect(existsSync(join(folder, 'told'))).toBe(true);
    },
  );

  it.runIf(process.platform === 'linux')('waits for an orphan that has cleared its environment', async () => {
    const orphan = `(${join(folder, 'orphan')} &)`;
    const done = join(folder, 'done');
    // The orphan waits until the command has ended, and then works for longer than one scan for processes takes.
    const work = `while kill -0 $COMMAND 2>/dev/null; do :; done; i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done; : > ${done}`;
    writeFileSync(join(folder, 'orphan'), `#!/bin/sh\n${work}\n`, { mode: 0o755 });
    await supervise('env', ['-i', '/bin/sh', '-c', `export COMMAND=$$; ${orphan}`], {
      env: process.env,
      ownsTerminal: true,
      lost: new AbortController().signal,
      onStart: () => undefined,
    });
    expect(existsSync(done)).toBe(true);
  });

  it('kills a command that ignores the request to stop', async () => {
    const lost = new AbortController();
    const [command = '', ...args] = script('trap "" TERM', 'exec sleep 60');
    const ended = supervise(command, args, {
      env: process.env,
      ownsTerminal: false,
      lost: lost.signal,
      graceMs: 10,
      onStart: () => undefined,
    });
    await begun();
    lost.abort();
    expect(await ended).toBe(137);
  });
});

describe('elect', () => {
  it('leads until Ctrl-C, and other clients can observe the leader', async () => {
    let resign = (): void => undefined;
    let stop = (): void => undefined;
    const leader = (value: string, screen: () => string) =>
      kv.run({
        args: ['elect', 'web', value],
        onSignalable: (send) => (resign = () => send('SIGINT')),
        type: async (keys) => {
          await untilShown(screen, `${value} leads`);
          resign();
          keys.end();
        },
      });
    const { code, stdout } = await kv.run({
      args: ['elect', 'web', '--observe'],
      onInterruptible: (interrupt) => (stop = interrupt),
      type: async (keys, screen) => {
        await untilShown(screen, '(no leader)');
        expect(await leader('one', screen)).toMatchObject({
          code: 130,
          stdout: expect.stringMatching(/^leading web, token \d+; Ctrl-C resigns\n$/) as string,
        });
        await leader('two', screen);
        stop();
        keys.end();
      },
    });
    expect(code).toBe(130);
    expect(stdout.match(/one leads|two leads/g)).toEqual(['one leads', 'two leads']);
  });
});

it('lock --timeout 0 runs the command if the lock is free, and exits with 3 if it is taken', async () => {
  const attempt = () => kv.cli('lock', '--timeout', '0', 'job', '--', 'sh', '-c', 'exit 7');
  expect((await attempt()).code).toBe(7);
  const end = join(folder, 'end');
  const holder = kv.cli('lock', 'job', '--', ...script('', `until [ -e ${end} ]; do sleep 0.01; done`));
  await begun();
  expect(await attempt()).toMatchObject({ code: 3, stdout: '', stderr: '"job" is taken\n' });
  writeFileSync(end, '');
  await holder;
  expect((await kv.cli('get', '--timeout', '0', 'k')).code).toBe(2);
});
