import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { Container, type ContainerOptions } from './container.ts';

const STOPPED = JSON.stringify([
  { State: { Running: false }, HostConfig: { RestartPolicy: {} }, NetworkSettings: {} },
]);

it.skipIf(process.platform === 'win32').each([
  ['refused', 'exit 1', false],
  ['did not answer', 'kill -9 $$', true],
])(
  'a container tells a kill from a crash after a failed kill request (the engine %s)',
  async (_, end, wasKilled) => {
    const folder = await mkdtemp(join(tmpdir(), 'seaworthy-container-'));
    onTestFinished(async () => {
      vi.unstubAllEnvs();
      await rm(folder, { recursive: true });
    });
    const script = `#!/bin/sh\nif [ "$1" = kill ]; then ${end}; fi\necho '${STOPPED}'\n`;
    await writeFile(join(folder, 'docker'), script, { mode: 0o755 });
    vi.stubEnv('PATH', folder);
    const container = new Container({ name: 'db', node: { id: 'db' }, reporter: {} } as ContainerOptions);
    expect(await container.kill()).toBe(wasKilled);
  },
);
