import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ManualPage, TestProcess } from '@seaworthy/test-support';
import { it, type TestContext } from 'vitest';

import type { ChaosTest } from '../index.ts';

const PACKAGE = fileURLToPath(new URL('../..', import.meta.url));
const CLI = join(PACKAGE, 'bin', 'seaworthy-chaos.js');

async function node(cwd: string, ...args: string[]): Promise<{ code: number | null; output: string }> {
  const program = new TestProcess(process.execPath, args, { cwd, env: { ...process.env, INIT_CWD: cwd } });
  return { code: await program.exited({ timeoutMs: 300_000 }), output: program.output };
}

async function initialized({ onTestFinished }: Pick<TestContext, 'onTestFinished'>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-init-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await node(folder, CLI, 'init');
  return folder;
}

it.concurrent(
  'the test that init writes finds its bug even if the package is not installed',
  async (context) => {
    const { expect } = context;
    const folder = await initialized(context);
    const flags = ['--nemesis', 'partition-halves', '--time-limit', '8', '--junit', 'junit.xml'];
    const run = await node(folder, CLI, 'run', 'chaos/test.mjs', ...flags);
    expect(run).toMatchObject({
      code: 1,
      output: expect.stringMatching(/tag\d+ was acknowledged, and lost\. Seen on n\d after: /) as unknown,
    });
    expect(await readFile(join(folder, 'junit.xml'), 'utf8')).toContain('<failure');

    const withoutTest = await node(folder, CLI, 'analyze', 'store/latest');
    expect(withoutTest).toMatchObject({ code: 254, output: expect.stringContaining('--test') as unknown });
    expect(await node(folder, CLI, 'analyze', 'store/latest', '--test', 'chaos/test.mjs')).toMatchObject({
      code: 1,
    });
  },
);

it.concurrent.for([
  ["import('node:events').then(({ EventEmitter }) => new EventEmitter().emit('error', new Error('reset')))"],
  ['process.exit(0)'],
])('the command exits with the code for a crash if a test calls %s', async ([statement], context) => {
  const folder = await initialized(context);
  const file = join(folder, 'chaos', 'test.mjs');
  await writeFile(file, (await readFile(file, 'utf8')).replace('const request =', `${statement};\n$&`));
  const { code, output } = await node(folder, CLI, 'run', file, '--nemesis', 'none', '--nodes', '1');
  context.expect(output).toContain('without a verdict');
  context.expect(code).toBe(255);
});

it.concurrent('analyze keeps the flags that changed the workload of a test file', async (context) => {
  const folder = await initialized(context);
  const file = join(folder, 'chaos', 'test.mjs');
  const forgets = "client: () => ({ invoke: () => ({ type: 'ok', value: [] }) }), workload: 'set',";
  await writeFile(file, (await readFile(file, 'utf8')).replace('rate: 50,', `$& ${forgets}`));
  const flags = ['--consistency', 'linearizable', '--nemesis', 'none', '--nodes', '1', '--time-limit', '1'];
  context.expect(await node(folder, CLI, 'run', file, ...flags)).toMatchObject({ code: 1 });
  context
    .expect(await node(folder, CLI, 'analyze', 'store/latest', '--test', file))
    .toMatchObject({ code: 1 });
});

it.concurrent('the test that init writes runs under node:test as the manual shows', async (context) => {
  const folder = await initialized(context);
  await mkdir(join(folder, 'node_modules', '@seaworthy'), { recursive: true });
  await symlink(PACKAGE, join(folder, 'node_modules', '@seaworthy', 'chaos'));
  const [sample = ''] = ManualPage.read('reference/chaos-test-file.md#from-a-test-runner').blocks('js');
  // A busy machine may perform few operations in two seconds.
  await writeFile(
    join(folder, 'chaos', 'sample.mjs'),
    sample.replace('timeLimit: 2', '$&, minOperations: 1'),
  );
  const { code, output } = await node(folder, '--test', '--test-reporter', 'tap', 'chaos/sample.mjs');
  context.expect(output).toContain('# pass 1');
  context.expect(code).toBe(0);
});

it.concurrent('verify fails a Vitest test with the summary of the run as its message', async (context) => {
  const example = new URL('../../examples/tags/test.mjs', import.meta.url).href;
  const { default: test } = (await import(example)) as { default: ChaosTest };
  const store = await initialized(context);
  await context
    .expect(test.with({ nemesis: ['partition-halves'], timeLimit: 8 }).verify({ store }))
    .rejects.toThrow(/^INVALID[^]*was acknowledged, and lost[^]*index\.html$/);
});
