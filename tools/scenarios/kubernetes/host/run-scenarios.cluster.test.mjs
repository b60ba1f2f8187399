// Kubernetes takes minutes to start, so this tests only the files that are copied into its node.
import { join } from 'node:path';

import { TestProcess } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { run } from '../commands.mjs';
import { stage } from './run-scenarios.mjs';
import { inTemporaryDirectory } from './temporary-directory.mjs';

it('the staged copies of the runner and the commands start without the repository', () =>
  inTemporaryDirectory(async (cwd) => {
    await stage(cwd);
    for (const name of ['seaworthy', 'seaworthy-server'])
      expect(await run(join(cwd, 'bin', name), ['--help'], { cwd })).toContain(name);
    const runner = new TestProcess(process.execPath, ['runner.mjs', '{"names":[]}'], { cwd });
    expect(await runner.exited(), runner.output).toBe(0);
    expect(runner.output).toContain('Every promise was kept');
  }));
