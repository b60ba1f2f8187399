import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, beforeAll, expect, it } from 'vitest';

import { Copy } from '../planting/copy.ts';
import { plantedSources } from '../planting/planted-sources.ts';
import { REGRESSIONS } from './catalog.ts';
import type { Regression } from './regression.ts';
import { runTests, type TestCatch } from './run-tests.ts';

const REPOSITORY = resolve(fileURLToPath(new URL('../../../..', import.meta.url)));

let copy: Copy;

beforeAll(async () => {
  copy = await Copy.of(REPOSITORY);
});

afterAll(async () => {
  await copy.remove();
});

async function runWithoutFix(regression: Regression, signal: AbortSignal): Promise<TestCatch | null> {
  const [owner = '', ...path] = regression.testFile.split('/');
  const pattern = regression.test.replace(/[^\w ]/g, '\\$&');
  // The cache saves compiling the unchanged sources again for each bug.
  const args = [path.join('/'), `--testNamePattern=${pattern}`, '--experimental.fsModuleCache'];
  const sources = plantedSources(copy.packages, regression);
  try {
    for (const { file, planted } of sources) await copy.write(file, planted);
    return await runTests(copy, { package: owner, args, signal });
  } finally {
    for (const { file, original } of sources) await copy.write(file, original);
  }
}

// `npm test` shows that the same tests pass with the fixes.
it.for(REGRESSIONS)('the test of $id fails without the fix', async (regression, { signal }) => {
  const caught = await runWithoutFix(regression, signal);
  expect(caught, 'the test passes').not.toBeNull();
  expect(caught?.test, caught?.message).toContain(regression.test);
  expect(caught?.message.split('\n')[0]).toContain(regression.failure);
});
