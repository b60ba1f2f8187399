import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify, stripVTControlCharacters } from 'node:util';

import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { installJest, writeCommonJsProject, type Specifiers } from './commonjs-project.test.support.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));

/** Tests a CommonJS project in a subfolder of `installed`, the directory in which our packages are installed. */
export function describeCommonJs(installed: () => string, names: Specifiers): void {
  describe('the client in a CommonJS project', () => {
    let jestTools: string;
    const directory = (): string => join(installed(), 'commonjs');
    const node = async (...args: string[]): Promise<string> => {
      const { stdout, stderr } = await run(process.execPath, args, { cwd: directory(), timeout: 180_000 });
      return stripVTControlCharacters(stdout + stderr);
    };
    const jest = (...args: string[]): Promise<string> =>
      node(
        'node_modules/jest/bin/jest.js',
        '--runInBand',
        '--testTimeout=90000',
        `--cacheDirectory=${join(jestTools, 'cache')}`,
        ...args,
      );

    beforeAll(async () => {
      jestTools = await mkdtemp(join(tmpdir(), 'seaworthy-jest-'));
      await installJest(jestTools);
      await writeCommonJsProject(directory(), jestTools, names);
    });

    afterAll(() => rm(jestTools, { recursive: true, force: true }));

    it.concurrent('works in Jest without configuration, under fake timers', async () => {
      expect(await jest('--roots=jest')).toMatch(/Tests: +2 passed/);
    });

    // These test runners load the ES modules, which are the same in the combined package, so that package is not tested
    // again.
    if (names.client !== 'seaworthy')
      it.concurrent('works under the fake timers of Vitest and node:test', async () => {
        const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
        expect(await node(vitest, 'run', '--globals', '--dir=vitest', '--testTimeout=90000')).toMatch(
          /Tests +2 passed/,
        );
        for (const file of ['node/before.mjs', 'node/after.mjs']) expect(await node(file)).toMatch(/pass 1/);
      });

    it.concurrent('works in ts-jest as NestJS sets it up, and has types for node16', async () => {
      expect(await jest('--config=nest/package.json')).toMatch(/Tests: +1 passed/);
      const flags = '-p nest --noEmit --strict --module node16'.split(' ');
      expect(await node('node_modules/typescript/bin/tsc', ...flags)).toBe('');
    });

    it('gives require and import the same objects if Node can require an ES module', async () => {
      const compare = async (flag: string): Promise<unknown> =>
        JSON.parse(await node('--no-warnings', flag, 'both-forms.js'));
      expect(await compare('--experimental-require-module')).toEqual({
        same: [true, true],
        recognized: true,
      });
      expect(await compare('--no-experimental-require-module')).toEqual({
        same: [false, false],
        recognized: true,
      });
    });

    it('can be bundled for browsers when it is loaded with require', async () => {
      const stdin = { contents: `require('${names.client}').connect();`, resolveDir: directory() };
      const { errors } = await build({ stdin, bundle: true, platform: 'browser', write: false });
      expect(errors).toEqual([]);
    });
  });
}
