import { spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ManualPage, TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

const HAS_REDIS = ['redis-server', 'redis-cli'].every((name) => spawnSync(name, ['--version']).status === 0);
const CLI = fileURLToPath(new URL('../../../bin/seaworthy-chaos.js', import.meta.url));
const RUN_MS = 300_000;

it.skipIf(!HAS_REDIS)(
  'the example fault from the guide makes Redis refuse writes',
  async () => {
    const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-sample-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    await symlink(
      fileURLToPath(new URL('../../../../../node_modules', import.meta.url)),
      join(cwd, 'node_modules'),
    );
    await writeFile(
      join(cwd, 'sample.mjs'),
      ManualPage.read('reference/chaos-faults.md#write-a-fault').blocks('js')[0] ?? '',
    );
    const run = new TestProcess(process.execPath, [CLI, 'run', 'sample.mjs', '--store', 'store'], { cwd });
    await run.exited({ timeoutMs: RUN_MS });
    expect(run.stdout, run.stderr).toMatch(/installed \((\d+ )?out-of-memory\)/);
    expect(await readFile(join(cwd, 'store/latest/results.json'), 'utf8')).toMatch(
      /n1 refused [1-9]\d* writes/,
    );
    expect(run.stdout).not.toContain('INVALID');
  },
  RUN_MS + 60_000,
);
