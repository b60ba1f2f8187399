import { expect, it } from 'vitest';

import { levelsOfModels } from './maelstrom-models.ts';

it("--consistency-models accepts Adya's names for the levels that the runner checks", () => {
  expect(levelsOfModels(['PL-2', 'serializable'], true)).toEqual(['read-committed', 'serializable']);
});

it('--consistency-models refuses an unsupported model for transactions, and suggests the nearest level', () => {
  expect(() => levelsOfModels(['cursor-stability'], true)).toThrow(/nearest level .* is read-committed$/);
  expect(levelsOfModels(['linearizable'], false)).toEqual([]);
  expect(() => levelsOfModels(['serialisable'], false)).toThrow('"serializable"');
});
