import { mkdir, mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Copy } from './copy.ts';

const MODULE = 'export const half = (a: number): number => a / 2;\n';

let repository: string;

beforeAll(async () => {
  repository = await mkdtemp(join(tmpdir(), 'seaworthy-repository-'));
  const files = {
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
  it('resolves the packages within itself, and can be changed without changing the repository', async () => {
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
