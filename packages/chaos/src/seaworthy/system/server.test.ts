import { expect, it, onTestFinished, vi } from 'vitest';

import type { NodeContext } from '../../runner/environment/system.ts';
import { seaworthyServer } from './server.ts';

it("servers get the settings that the test gives, but do not inherit those of the runner's shell", () => {
  vi.stubEnv('SEAWORTHY_SYNC', 'none');
  vi.stubEnv('SEAWORTHY_LOG_LEVEL', 'error');
  onTestFinished(() => void vi.unstubAllEnvs());
  const system = seaworthyServer({ program: 'server.mjs', env: { SEAWORTHY_LOG_LEVEL: 'debug' } });
  const { env } = system.command({ id: 'n1', peers: new Map() } as unknown as NodeContext);
  expect(env).toMatchObject({ SEAWORTHY_SYNC: '', SEAWORTHY_LOG_LEVEL: 'debug' });
});
