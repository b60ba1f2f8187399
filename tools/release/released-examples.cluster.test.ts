import { readFileSync } from 'node:fs';

import type { ManualPage } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, it } from 'vitest';

import { ManualPrograms } from '../docs/manual-programs.test.support.ts';
import { readExamples } from './examples.ts';
import { fileOf, releasesWith } from './releases.ts';

/** Each distinct version of a page, keyed by the first release that had it. */
const pages = new Map<string, ManualPage>();
for (const release of releasesWith('manual.md'))
  for (const [path, page] of readExamples(readFileSync(fileOf(release, 'manual.md'), 'utf8')))
    if (![...pages.values()].some(({ text }) => text === page.text)) pages.set(`${release}/${path}`, page);

describe('the examples in the manuals of earlier releases', () => {
  let programs: ManualPrograms;

  beforeAll(async () => {
    programs = await ManualPrograms.compile(pages);
  });

  afterAll(() => programs.close());

  it.each([...pages.keys()])('%s', (page) => programs.check(page));
});
