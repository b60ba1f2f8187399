import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { readModel } from './read-model.ts';

it('readModel does not convert number-like strings to numbers', async () => {
  const printed = `
services:
  a:
    environment: { PIN: 089, COMMIT: 12e3, ID: 12345678901234567891, VERSION: 1.0 }
    scale: 1`;
  const cli = { run: () => Promise.resolve(printed) };
  expect((await readModel(cli, [fileURLToPath(import.meta.url)], ['a'])).services['a']).toEqual({
    environment: { PIN: '089', COMMIT: '12e3', ID: '12345678901234567891', VERSION: '1.0' },
    scale: 1,
  });
});

it.each([
  "'include' does not match any of the regexes: '^x-'",
  "In file './compose.yml', services 'include' must be a mapping not an array.",
])(
  'readModel says that `include` needs a newer Compose if an older version fails with: %s',
  async (refusal) => {
    const cli = { run: () => Promise.reject(new Error(refusal)) };
    await expect(readModel(cli, [fileURLToPath(import.meta.url)], [])).rejects.toMatchObject({
      code: 'environment_unavailable',
      message: expect.stringContaining('Compose 2.20 or later') as unknown,
    });
  },
);
