import { startTestCluster } from '@seaworthy/kv-server/testing';
import { expect, it } from 'vitest';

import { runProgram } from '../../packages/client/src/cli/run-program.test.support.ts';

it('the command refuses a user and a token that are both in its environment, unless --user chooses', async () => {
  await using cluster = await startTestCluster({ accessControl: true });
  const { token = '' } = await cluster.createUser('reader', [{ prefix: '', access: 'read' }]);
  await cluster.client.access.setUser('admin', { password: 'open sesame', roles: ['root'] });
  const put = (user: string, ...flags: string[]) =>
    runProgram({
      args: [...flags, 'put', 'k', 'v'],
      endpoints: cluster.endpoints.join(),
      env: { SEAWORTHY_USER: user, SEAWORTHY_PASSWORD: 'open sesame', SEAWORTHY_TOKEN: token },
    });

  const both = await put('admin');
  expect(both.code).toBe(2);
  expect(both.stderr).toContain('SEAWORTHY_USER and SEAWORTHY_TOKEN are both set');
  expect((await put('')).stderr).toContain('permission_denied');
  expect(await cluster.client.get('k')).toBeNull();
  expect((await put('admin', '--user', 'admin')).code).toBe(0);
});

it('user set says so if it changes only the roles of a user', async () => {
  await using cluster = await startTestCluster();
  const set = async (stdin: string, ...flags: string[]): Promise<string> => {
    const args = ['user', 'set', 'ada', '--role', 'root', ...flags];
    return (await runProgram({ args, endpoints: cluster.endpoints.join(), stdin })).stdout;
  };
  expect(await set('first password')).toBe('set the user ada\n');
  expect(await set('second password')).toBe(
    'set the roles of the user ada; the password is unchanged, unless you add --password\n',
  );
  expect(await set('second password', '--password')).toBe('set the user ada\n');
});
