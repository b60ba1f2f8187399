import { expect, it, onTestFinished, vi } from 'vitest';

import type { NodeContext } from '../../runner/environment/system.ts';
import { seaworthyServer } from './server.ts';

it("keeps the settings of the runner's shell from the servers, but not those of the test", () => {
  vi.stubEnv('SEAWORTHY_SYNC', 'none');
  vi.stubEnv('SEAWORTHY_LOG_LEVEL', 'error');
  onTestFinished(() => void vi.unstubAllEnvs());
  const system = seaworthyServer({ program: 'server.mjs', env: { SEAWORTHY_LOG_LEVEL: 'debug' } });
  const { env } = system.command({ id: 'n1', peers: new Map() } as unknown as NodeContext);
  expect(env).toMatchObject({ SEAWORTHY_SYNC: '', SEAWORTHY_LOG_LEVEL: 'debug' });
});
