import { mkdtemp, rm, stat, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { BackupWriter } from '@seaworthy/client/backup';
import { expect, it, onTestFinished } from 'vitest';

import { findBackupProblem } from './backup-check.ts';

it('the check of backups accepts only a complete and current backup', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-backup-check-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'backup');
  const write = async (possiblyStale: boolean): Promise<void> => {
    const about = { cluster: 'c', createdAt: 0, revision: 7, keys: 1, release: '', possiblyStale };
    const writer = await BackupWriter.create(file, about, null);
    await writer.add(Buffer.from('state'));
    await writer.finish();
  };
  await write(true);
  expect(await findBackupProblem(file, 7)).toMatch(/possibly stale/);
  await write(false);
  expect(await findBackupProblem(file, 7)).toBeNull();
  expect(await findBackupProblem(file, 8)).toMatch(/lacks the acknowledged revision 8/);
  await truncate(file, (await stat(file)).size - 1);
  expect(await findBackupProblem(file, 7)).toMatch(/incomplete/);
});
