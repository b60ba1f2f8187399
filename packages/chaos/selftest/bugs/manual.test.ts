import { ManualPage } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { PLANTED_BUGS } from './catalog.ts';
import type { PlantedBug } from './planted-bug.ts';

function huntedWith({
  overrides,
  needsFeatures = false,
  needsTransactions = false,
  needsSlowClients = false,
  needsEpisodes = false,
}: PlantedBug): string {
  if (overrides?.faults !== undefined) return 'a hand-written schedule of faults';
  if (overrides !== undefined) return 'generated faults, but a prescribed network or cluster size';
  if (needsEpisodes) return 'generated plans of episodes';
  if (needsSlowClients) return 'generated plans that have `slowClients`';
  if (needsTransactions) return 'generated plans that have a `transactionLoad`';
  return needsFeatures ? 'generated plans that have `features`' : 'generated plans';
}

it('the manual says how many planted bugs are hunted with which plans', () => {
  const counts = new Map([['in total', PLANTED_BUGS.length]]);
  for (const plans of PLANTED_BUGS.map(huntedWith)) counts.set(plans, (counts.get(plans) ?? 0) + 1);
  const rows = ManualPage.read('internals/self-tests.md').section('Planted bugs').rows();
  expect(new Map(rows.map(([count, plans]) => [plans, Number(count)]))).toEqual(counts);
});
