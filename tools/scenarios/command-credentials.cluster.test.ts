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

it('user set says so if it changes only the roles of a user', async () => {
  await using cluster = await startTestCluster();
  const set = async (stdin: string, ...flags: string[]): Promise<string> => {
    const args = ['user', 'set', 'ada', '--role', 'root', ...flags];
    return (await run(args, { SEAWORTHY_ENDPOINTS: cluster.endpoints.join() }, stdin)).output;
  };
  expect(await set('first password')).toBe('set the user ada\n');
  expect(await set('second password')).toBe(
    'set the roles of the user ada; the password is unchanged, unless you add --password\n',
  );
  expect(await set('second password', '--password')).toBe('set the user ada\n');
});
