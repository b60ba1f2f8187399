import { readFileSync } from 'node:fs';

import { afterAll, beforeAll, describe, it } from 'vitest';

import { ManualPrograms } from '../docs/manual-programs.test.support.ts';
import { readExamples } from './examples.ts';
import { RELEASED_EXAMPLES } from './releases.ts';

const pages = readExamples(readFileSync(RELEASED_EXAMPLES, 'utf8'));

describe('the examples in the manual of the last release', () => {
  let programs: ManualPrograms;

  beforeAll(async () => {
    programs = await ManualPrograms.compile(pages);
  });

  afterAll(() => programs.close());

  it.each([...pages.keys()])('%s', (page) => programs.check(page));
});
