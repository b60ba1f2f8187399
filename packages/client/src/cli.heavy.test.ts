import { programArgs, TestProcess } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { FakeServer } from './testing/fake-server.test.support.ts';
import { listen } from './testing/web-socket-server.test.support.ts';

const CLI = programArgs(new URL('./cli.ts', import.meta.url));

/**
 * Starts `seaworthy` as a separate process, and writes `feed` to its standard input. The input is then closed, unless
 * `keepOpen` is set.
 */
function start(endpoint: string, args: readonly string[], feed = '', keepOpen = false) {
  const command = new TestProcess(process.execPath, [...CLI, ...args], {
    env: { ...process.env, SEAWORTHY_ENDPOINTS: endpoint, NODE_OPTIONS: '' },
    stdio: 'pipe',
  });
  const { child } = command;
  child.stdin?.write(feed);
  if (!keepOpen) child.stdin?.end();
  const ended = command.exited().then((code) => ({ code, stdout: command.stdout, stderr: command.stderr }));
  return { child, ended };
}

describe('seaworthy, as a process', () => {
  it('runs a command and exits', async () => {
    const server = new FakeServer('n1');
    await using listening = await listen(server);
    const run = (...args: string[]) => start(listening.endpoint, args).ended;
    expect(await run('put', 'k', 'v')).toEqual({ code: 0, stdout: 'ok, revision 1\n', stderr: '' });
    const ended = await Promise.all([run('get', 'k'), run('get', 'none'), run('get'), run('--version')]);
    expect(ended.map(({ code }) => code)).toEqual([0, 3, 2, 0]);
    expect(ended[0].stdout).toBe('v\n');
    expect(server.store.sessions.size).toBe(0);
  });

  it.runIf(process.platform === 'linux')('refuses an argument that is not UTF-8', async () => {
    const script = `exec "$@" --endpoints 127.0.0.1:1 put "$(printf 'caf\\351')" v`;
    const command = new TestProcess('sh', ['-c', script, 'sh', process.execPath, ...CLI], { stdio: 'pipe' });
    expect(await command.exited()).toBe(2);
    expect(command.stderr).toContain('argument 4 has bytes that are not UTF-8');
  });

  it.runIf(process.platform === 'linux')(
    'reports in one line that there is no space for its output',
    async () => {
      const command = new TestProcess(
        'sh',
        ['-c', 'exec "$@" completion bash >/dev/full', 'sh', process.execPath, ...CLI],
        { stdio: 'pipe' },
      );
      expect(await command.exited()).toBe(1);
      expect(command.stderr).toMatch(/^error: .*ENOSPC.*\n$/);
    },
  );

  it('fails with code 1 when there is no server', async () => {
    const { code, stdout, stderr } = await start('127.0.0.1:1', ['--timeout', '100ms', 'get', 'k']).ended;
    expect([code, stdout]).toEqual([1, '']);
    expect(stderr).toContain('(unavailable)');
  });

  it('exits when it reads `exit` from a pipe, even though the pipe stays open', async () => {
    await using listening = await listen(new FakeServer('n1'));
    const { ended } = start(listening.endpoint, [], 'put k v\nget k\nexit\n', true);
    expect(await ended).toEqual({ code: 0, stdout: 'ok, revision 1\nv\n', stderr: '' });
  });

  it('ends quietly when its output pipe is closed', async () => {
    const server = new FakeServer('n1');
    await using listening = await listen(server);
    const { child, ended } = start(listening.endpoint, [], 'help\n'.repeat(2000));
    child.stdout?.destroy();
    expect(await ended).toMatchObject({ code: 0, stderr: '' });
  });
});
