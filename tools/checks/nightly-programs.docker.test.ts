import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { it } from 'vitest';

import { SHORT_CASES } from './nightly-programs.test.support.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

it.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1').for(Object.entries(SHORT_CASES))(
  'the nightly program %s runs its short case',
  async ([target, { args, prints, exitCode = 0 }], { expect }) => {
    const [project, script = ''] = target.split(':');
    // Without nx, which would restore the build while other tests read it.
    const command = ['run', script, '--workspace', `@seaworthy/${project}`, '--', ...args.split(' ')];
    const program = new TestProcess('npm', command, { cwd: ROOT });
    expect(await program.exited({ timeoutMs: 300_000 }), program.output).toBe(exitCode);
    expect(program.output).toMatch(prints);
  },
);
