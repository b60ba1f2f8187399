import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { BackupWriter } from '@seaworthy/client/backup';
import { expect, it, onTestFinished, vi } from 'vitest';

import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { EXIT } from '../exit-codes.ts';
import { restore } from './restore.ts';

it.each([{ possiblyStale: true }, { possiblyStale: false }, {}])(
  'restore reports whether a backup with %o is possibly stale',
  async (mark) => {
    const directory = await mkdtemp(join(tmpdir(), 'seaworthy-stale-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const file = join(directory, 'backup');
    const about = { cluster: 'c', createdAt: Date.now(), revision: 0, keys: 0, release: '', ...mark };
    const writer = await BackupWriter.create(file, about, null);
    for await (const chunk of new KvStateMachine().snapshot()) await writer.add(chunk);
    await writer.finish();
    const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());
    for (const flags of [['--verify'], ['--node-id', 'n1', '--data-dir', join(directory, 'n1')]]) {
      write.mockClear();
      expect(await restore([file, ...flags])).toBe(EXIT.ok);
      expect(write.mock.calls.join().includes('possibly stale')).toBe(mark.possiblyStale === true);
    }
  },
);
