import { mkdir, mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Compiler } from './compiler.ts';
import { Copy } from './copy.ts';
import { runProgram } from './run-program.ts';

const MODULE = 'export const half = (a: number): number => a / 2;\n';

let repository: string;

beforeAll(async () => {
  repository = await mkdtemp(join(tmpdir(), 'seaworthy-repository-'));
  const files = {
    'tsconfig.base.json': '{"compilerOptions": {"strict": true, "target": "es2023", "noUnusedLocals": true}}',
    'packages/core/src/a.ts': MODULE,
    'packages/core/dist/a.js': '',
    'node_modules/ws/index.js': '',
    'node_modules/@seaworthy/core/package.json': '{}',
  };
  for (const [file, text] of Object.entries(files)) {
    await mkdir(join(repository, file, '..'), { recursive: true });
    await writeFile(join(repository, file), text);
  }
});

afterAll(async () => {
  await rm(repository, { recursive: true, force: true });
});

describe('a copy of the repository', () => {
  it('leads to itself, and can be changed', async () => {
    const copy = await Copy.of(repository);
    try {
      expect(await readdir(join(copy.packages, 'core'))).toEqual(['src']);
      const modules = join(copy.root, 'node_modules');
      expect(await realpath(join(modules, '@seaworthy', 'core'))).toBe(join(copy.packages, 'core'));
      expect(await realpath(join(modules, 'ws'))).toBe(
        await realpath(join(repository, 'node_modules', 'ws')),
      );
      await copy.write('core/src/a.ts', 'changed');
      expect(await readFile(join(repository, 'packages', 'core', 'src', 'a.ts'), 'utf8')).toBe(MODULE);
    } finally {
      await copy.remove();
    }
  });
});

describe('the compiler', () => {
  it('refuses wrong types, not what is left over', () => {
    const compiler = new Compiler(join(repository, 'packages'));
    expect(compiler.refuses('core/src/a.ts', `const b = 1;\n${MODULE}`)).toBeNull();
    expect(compiler.refuses('core/src/a.ts', MODULE.replace('a / 2', "'a'"))).toMatch(/'string'.*'number'/);
    expect(compiler.refuses('core/src/a.ts', MODULE)).toBeNull();
  });
});

describe('a program', () => {
  const run = async (
    code: string,
    quietMs: number,
    signal = new AbortController().signal,
  ): Promise<unknown> => await runProgram(['-e', code], { cwd: repository, quietMs, signal });

  it('is run to its end, and its output is kept', async () => {
    expect(await run('console.log("a"); process.exitCode = 3', 600_000)).toEqual({
      type: 'ended',
      exitCode: 3,
      outputTail: 'a\n',
    });
  });

  it('is killed when it is silent for too long, or on abort', async () => {
    expect(await run('for (;;);', 100)).toMatchObject({ type: 'quiet', exitCode: null });
    await expect(run('for (;;);', 600_000, AbortSignal.timeout(100))).rejects.toThrow(/timeout/);
  });
});
