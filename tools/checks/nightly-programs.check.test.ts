import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { SHORT_CASES } from './nightly-programs.test.support.ts';

it('every nightly target has a short test case', () => {
  const targets = ['.ci/run', '.github/workflows/nightly.yml'].flatMap(
    (file) =>
      readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8').match(
        /(?<=nx run |target )\w+:[\w-]+/g,
      ) ?? [],
  );
  expect(new Set(targets)).toEqual(new Set([...Object.keys(SHORT_CASES), 'chaos:build', 'chaos:test']));
});
