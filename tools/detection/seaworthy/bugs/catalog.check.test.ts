import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';

import { plantedSources } from '../planting/planted-sources.ts';
import { PLANTED_BUGS } from './catalog.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages/', import.meta.url));

describe('the bugs that can be planted', () => {
  it.each(PLANTED_BUGS)('$id still matches the source', (bug) => {
    for (const { original, planted } of plantedSources(PACKAGES, bug)) expect(planted).not.toBe(original);
  });

  it('have unique ids', () => {
    const ids = PLANTED_BUGS.map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
  });
});
