import { fileURLToPath } from 'node:url';

import { startTestCluster } from '@seaworthy/kv-server/testing';
import { TestProcess } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

const CLIENT = fileURLToPath(new URL('../../packages/client/bin/seaworthy.js', import.meta.url));

async function run(args: readonly string[], env: NodeJS.ProcessEnv, input = '') {
  const command = new TestProcess(process.execPath, [CLIENT, ...args], { env, stdio: 'pipe' });
  // The command may exit without reading its input.
  command.child.stdin?.on('error', () => undefined).end(input);
  return { code: await command.exited(), output: command.output };
}

it('the command refuses a user and a token that are both in its environment, unless --user chooses', async () => {
  await using cluster = await startTestCluster({ accessControl: true });
  const { token = '' } = await cluster.createUser('reader', [{ prefix: '', access: 'read' }]);
  await cluster.client.access.setUser('admin', { password: 'open sesame', roles: ['root'] });
  const put = (user: string, ...flags: string[]) =>
    run([...flags, 'put', 'k', 'v'], {
      SEAWORTHY_ENDPOINTS: cluster.endpoints.join(),
      SEAWORTHY_USER: user,
      SEAWORTHY_PASSWORD: 'open sesame',
      SEAWORTHY_TOKEN: token,
    });

  const both = await put('admin');
  expect(both.code).toBe(2);
  expect(both.output).toContain('SEAWORTHY_USER and SEAWORTHY_TOKEN are both set');
  expect((await put('')).output).toContain('permission_denied');
  expect(await cluster.client.get('k')).toBeNull();
  expect((await put('admin', '--user', 'admin')).code).toBe(0);
});

it('user set refuses input that it would not take as the password', async () => {
  await using cluster = await startTestCluster();
  const env = { SEAWORTHY_ENDPOINTS: cluster.endpoints.join() };
  const set = (input: string, ...flags: string[]) => run(['user', 'set', 'ada', ...flags], env, input);
  const roles = async () => (await cluster.client.access.users())[0]?.roles;
  expect((await set('first password', '--role', 'root')).code).toBe(0);

  const refused = await set('second password', '--no-roles');
  expect(refused.code).toBe(2);
  expect(refused.output).toContain('add --password');
  expect(await roles()).toEqual(['root']);

  expect(await set('', '--no-roles')).toEqual({
    code: 0,
    output: 'set the roles of the user ada; the password is unchanged\n',
  });
  expect(await roles()).toEqual([]);
  expect((await set('second password', '--no-roles', '--password')).output).toBe('set the user ada\n');

  // A slow password manager may still write to an input that is open and empty.
  const args = [CLIENT, 'user', 'set', 'ada', '--role', 'root'];
  const withOpenInput = new TestProcess(process.execPath, args, { env, stdio: 'pipe' });
  expect(await withOpenInput.exited()).toBe(2);
  expect(withOpenInput.output).toContain('still open');
  expect(await roles()).toEqual([]);

  // `nohup` gives a command such an input, which is open only for writing.
  const unreadable = new TestProcess('sh', ['-c', '"$@" 0>/dev/null', 'sh', process.execPath, ...args], {
    env: { ...env, PATH: process.env.PATH },
  });
  expect(await unreadable.exited()).toBe(0);
  expect(await roles()).toEqual(['root']);
});
