import { describe, expect, it } from 'vitest';

import { plantedSources } from '../planting/planted-sources.ts';
import { PACKAGES } from './bundle-server.ts';
import { MUTANTS } from './mutants.ts';

describe('the planted bugs', () => {
  it.each(Object.values(MUTANTS))('$id still matches the source', (bug) => {
    for (const { original, planted } of plantedSources(PACKAGES, bug)) expect(planted).not.toBe(original);
  });
});
