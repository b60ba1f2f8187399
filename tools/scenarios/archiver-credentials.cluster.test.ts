import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePort, TestProcess, until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

const binOf = (path: string): string => fileURLToPath(new URL(`../../packages/${path}`, import.meta.url));
const [CLIENT, SERVER] = [binOf('client/bin/seaworthy.js'), binOf('kv-server/bin/seaworthy-server.js')];
const PASSWORD = 'the password of root';

it('an archiver picks up new certificates, and exits when its password has been changed', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-archiver-'));
  const processes: TestProcess[] = [];
  onTestFinished(async () => {
    await Promise.all(processes.map((each) => each.stop('SIGKILL')));
    await rm(cwd, { recursive: true });
  });
  const start = (program: string, args: string): TestProcess => {
    const env = { SEAWORTHY_PASSWORD: PASSWORD };
    processes.push(
      new TestProcess(process.execPath, [program, ...args.split(' ')], { cwd, env, stdio: 'pipe' }),
    );
    return processes.at(-1) as TestProcess;
  };
  await writeFile(join(cwd, 'password'), PASSWORD);
  for (const name of ['old', 'new'])
    expect(await start(SERVER, `certs ${name} n1=127.0.0.1 --client app`).exited()).toBe(0);
  const [clients, peers] = [await freePort(), await freePort()];
  const node = `--node-id n1 --root-password-file password --listen-clients 127.0.0.1:${clients} --listen-peers 127.0.0.1:${peers}`;
  const login = `--endpoints https://127.0.0.1:${clients} --user root --tls-dir tls`;

  const first = start(SERVER, `${node} --tls-dir old/n1`);
  await cp(join(cwd, 'old/app'), join(cwd, 'tls'), { recursive: true });
  const archiver = start(CLIENT, `${login} backup archive --continuous`);
  const untilCurrent = (times: number): Promise<unknown> =>
    until('the archive to be up to date', () => archiver.output.split('up to date').length > times, {
      details: () => archiver.output,
      timeoutMs: 100_000,
    });
  await untilCurrent(1);
  await first.stop();
  await cp(join(cwd, 'new/app'), join(cwd, 'tls'), { recursive: true });
  start(SERVER, `${node} --tls-dir new/n1`);
  await untilCurrent(2);

  const change = start(CLIENT, `${login} user set root --password`);
  change.child.stdin?.end('another password\n');
  expect(await change.exited(), change.output).toBe(0);
  expect(await archiver.exited()).toBe(1);
  expect(archiver.output).toContain('unauthenticated');
});
