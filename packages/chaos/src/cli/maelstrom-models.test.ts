import { expect, it } from 'vitest';

import { levelsOfModels } from './maelstrom-models.ts';

it("takes Adya's names for the levels that the runner checks", () => {
  expect(levelsOfModels(['PL-2', 'serializable'], true)).toEqual(['read-committed', 'serializable']);
});

it('refuses another model with the nearest level, unless the workload has no transactions', () => {
  expect(() => levelsOfModels(['cursor-stability'], true)).toThrow(/nearest level .* is read-committed$/);
  expect(levelsOfModels(['linearizable'], false)).toEqual([]);
  expect(() => levelsOfModels(['serialisable'], false)).toThrow('"serializable"');
});
