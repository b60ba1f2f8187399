import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { EXPLAINED, HARMLESS } from './explained.ts';
import { findMutants } from './find-mutants.ts';
import { shortName } from './mutant.ts';
import { PACKAGES, readSources } from './sources.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url)).replace(/[\\/]$/, '');

it('explains mutants that exist, each once', () => {
  const names = [...EXPLAINED, ...HARMLESS].map(({ id }) => id);
  expect(new Set(names).size).toBe(names.length);
  const files = new Set(names.map((id) => id.split(':')[0]));
  const existing = PACKAGES.flatMap((each) => readSources(ROOT, each))
    .filter(({ file }) => files.has(shortName(file)))
    .flatMap(findMutants)
    .map(({ id }) => id);
  // A change to the code around an explained mutant changes its id, so the explanation must be reviewed.
  expect(names.filter((id) => !existing.includes(id))).toEqual([]);
});
