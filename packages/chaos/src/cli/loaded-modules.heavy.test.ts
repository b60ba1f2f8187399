import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { programArgs, TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const PACKAGE = fileURLToPath(new URL('../..', import.meta.url));
const LIST_MODULES = new URL('./list-modules.test.support.mjs', import.meta.url).href;
const STORE_OR_SIMULATOR =
  /\/packages\/(?:kv-server|client|replica|storage-fs|transport-ws|core\/\w+\/testing|chaos\/\w+\/(?:seaworthy|simulator))\//;
/** The small helpers that the runner shares with the client. */
const SHARED =
  /\/client\/\w+\/(?:internal|util\/(?:nearest|byte-strings|variables)|text\/[\w-]+|bench\/histogram)\./;

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'seaworthy-modules-'));
});

afterAll(() => rm(folder, { recursive: true, force: true }));

/** Runs a file of `src`. `foreign` are the modules of the store and the simulator that it loaded. */
async function run(file: string, ...args: string[]): Promise<{ output: string; foreign: string[] }> {
  const list = join(folder, 'modules.txt');
  await writeFile(list, '');
  const program = new TestProcess(
    process.execPath,
    ['--import', LIST_MODULES, ...programArgs(new URL(`../${file}`, import.meta.url)), ...args],
    { cwd: PACKAGE, env: { ...process.env, MODULE_LIST: list } },
  );
  await program.exited();
  const modules = (await readFile(list, 'utf8')).split('\n');
  expect(modules).toContainEqual(expect.stringContaining('/runner/run/'));
  return {
    output: program.output,
    foreign: modules.filter((url) => STORE_OR_SIMULATOR.test(url) && !SHARED.test(url)),
  };
}

describe('no module of the store or the simulator is loaded', () => {
  it('when the entry point `runner` is imported', async () => {
    expect(await run('runner/index.ts')).toEqual({ output: '', foreign: [] });
  });

  it('by init, or by running the test that init writes', async () => {
    expect((await run('cli.ts', 'init', folder)).foreign).toEqual([]);
    const flags = '--env local --nodes 1 --nemesis none --time-limit 1'.split(' ');
    const { output, foreign } = await run(
      'cli.ts',
      'run',
      join(folder, 'test.mjs'),
      ...flags,
      '--store',
      folder,
    );
    expect(output).toMatch(/^Report:/m);
    expect(output).not.toContain('DeprecationWarning');
    expect(foreign).toEqual([]);
  });

  it('by a run of an example system', async () => {
    // The command refuses these services only after it has loaded all that the run needs, so Redis is not started.
    const { output, foreign } = await run('cli.ts', 'run', '--system', 'redis', '--allow-outside', 'app');
    expect(output).toMatch(/allowOutside/);
    expect(foreign).toEqual([]);
  });

  it('by the command check', async () => {
    const history = join(folder, 'history.edn');
    await writeFile(
      history,
      '{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n',
    );
    const { output, foreign } = await run('cli.ts', 'check', history, '--model', 'register');
    expect(output).toMatch(/^VALID/);
    expect(foreign).toEqual([]);
  });
});

it('a test file can import the whole package even in a folder where the package is not installed', async () => {
  const file = join(folder, 'whole.mjs');
  await writeFile(file, "import { simulate } from '@seaworthy/chaos';");
  const { output, foreign } = await run('cli.ts', 'run', file);
  expect(output).toContain('has no `export default defineTest');
  expect(foreign).not.toEqual([]);
});
