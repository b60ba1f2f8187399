import { fileURLToPath } from 'node:url';

import { codeSpans, ManualPage, TestProcess } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { MISTAKES } from '../../packages/chaos/examples/job-queue/mistakes.mjs';

const cwd = fileURLToPath(new URL('../../packages/chaos/examples/job-queue', import.meta.url));

const SAYS = {
  'forgotten-field': [/snapshot does not bring the state back/, /stateMachine\.enqueued is \d+, but 0/],
  'iteration-order': [/order of iteration changes through a snapshot: stateMachine\.jobs/],
  'local-time': [/apply\(\) calls Date\.now\(\) at \S*queue\.mjs:\d+/, /Use context\.time/],
  'retry-without-session': [/again at \S*service\.mjs:\d+ without the session/],
  'read-without-read': [/not linearizable/, /replica\.stateMachine at \S*service\.mjs:\d+.*Use read\(\)/],
};

async function run(...args) {
  const program = new TestProcess(process.execPath, ['--test-reporter=tap', ...args], { cwd });
  return { code: await program.exited({ timeoutMs: 500_000 }), output: program.output };
}

describe('the simulation of the job queue', () => {
  const listed = ManualPage.read('../packages/replica/examples/job-queue/README.md').section('Five mistakes');
  const rows = listed.rows().map(([name, , found]) => [...codeSpans(name), ...codeSpans(found)]);

  it('has a README that lists all of its planted mistakes', () => {
    expect(listed.names()).toEqual(Object.keys(MISTAKES).sort());
  });

  it.each(rows)(
    'reports the mistake %s as a violation of %s, and explains what is wrong',
    async (name, property) => {
      const { code, output } = await run('plant.mjs', name);
      expect(code, output).toBe(1);
      expect(output).toMatch(new RegExp(`Found with seed \\d+ \\(${property}\\)`));
      for (const pattern of SAYS[name]) expect(output).toMatch(pattern);
    },
  );

  it('finds nothing in the correct queue', async () => {
    const { code, output } = await run('test.mjs');
    expect(code, output).toBe(0);
    expect(output).toContain('Nothing found');
  });
});
