import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { programArgs } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { openStorage } from './storage.ts';

const PROGRAM = programArgs(new URL('./testing/crowded-process.test.support.ts', import.meta.url));

it.skipIf(process.platform === 'win32')(
  'a store keeps working while other code takes all remaining file descriptors',
  async () => {
    const top = await mkdtemp(join(tmpdir(), 'seaworthy-crowded-'));
    const directory = join(top, 'data');
    const args = [...PROGRAM, directory];
    const limited = ['-c', 'ulimit -n 200 && exec "$0" "$@"', process.execPath, ...args];
    const { stdout } = await promisify(execFile)('sh', limited);
    expect(JSON.parse(stdout)).toEqual({ read: 50, warnings: [] });
    const storage = await openStorage({ directory, clusterId: 'harbour', nodeId: 'n1' });
    expect((await storage.logStore.load()).entries.length).toBe(100);
    await storage.close();
    await rm(top, { recursive: true });
  },
  600_000,
);
