import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { it } from 'vitest';

import { SHORT_CASES } from './nightly-programs.test.support.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

it.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1').for(Object.entries(SHORT_CASES))(
  'the nightly program %s runs its short case',
  async ([target, { args, prints, needs, exitCodes = [0] }], { expect, skip }) => {
    skip(needs !== undefined && spawnSync(needs, ['--version']).error !== undefined);
    const [project, script = ''] = target.split(':');
    // Without nx, which would restore the build while other tests read it.
    const command = [
      'run',
      script,
      '--workspace',
      `@seaworthy/${project}`,
      '--',
      ...(args.match(/\S+/g) ?? []),
    ];
    const program = new TestProcess('npm', command, { cwd: ROOT });
    expect(await program.exited({ timeoutMs: 300_000 }), program.output).toBeOneOf([...exitCodes]);
    expect(program.output).toMatch(prints);
  },
);
