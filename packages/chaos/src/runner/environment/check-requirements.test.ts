import { expect, it, onTestFinished, vi } from 'vitest';

import { checkRequirements } from './check-requirements.ts';
import { chooseEnvironment } from './choose-environment.ts';
import { temporaryFolder } from './process/cleanup/temporary-folder.ts';
import { defineSystem } from './define-system.ts';
import { LOCAL_SHELL } from './shell.ts';

it('checkRequirements names a missing program even on a computer without sh', async () => {
  vi.stubEnv('PATH', '/nowhere');
  onTestFinished(() => void vi.unstubAllEnvs());
  const requires = [process.execPath, 'no-such-store'].map((program) => ({ program, install: 'get it' }));
  await expect(checkRequirements(LOCAL_SHELL, requires)).rejects.toThrow(
    /^no-such-store is not installed on this computer; install it with: get it$/,
  );
});

it.each([{}, { setUp: vi.fn() }])(
  'the environment `proxies` refuses a system whose nodes need addresses of their own',
  async (more) => {
    const folder = await temporaryFolder('seaworthy-');
    const command = vi.fn(() => [process.execPath, '--version']);
    const system = defineSystem({
      name: 'db',
      ports: { client: 7000 },
      needsOwnAddress: true,
      command,
      ...more,
    });
    const options = { system, nodes: ['n1', 'n2'], runId: 'own-address', directory: folder.path };
    const environment = await chooseEnvironment('proxies', options);
    onTestFinished(() => environment.stop().then(() => folder.remove()));
    await expect(environment.start()).rejects.toThrow(/an address of its own.*sudo/);
    expect(command).not.toHaveBeenCalled();
  },
);
