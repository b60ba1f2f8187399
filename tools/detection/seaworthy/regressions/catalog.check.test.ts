import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { plantedSources } from '../planting/planted-sources.ts';
import { REGRESSIONS } from './catalog.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages/', import.meta.url));

it.each(REGRESSIONS)(
  'the catalog entry of the regression $id still matches the source code and the title of its test',
  (regression) => {
    for (const { original, planted } of plantedSources(PACKAGES, regression))
      expect(planted).not.toBe(original);
    expect(readFileSync(join(PACKAGES, regression.testFile), 'utf8')).toContain(regression.test);
  },
);
