import { describe, expect, it } from 'vitest';
import { ISOLATION_LEVELS } from '../../src/isolation/levels.ts';
import { TRANSACTION_MODELS } from '../../src/isolation/transaction.ts';
import { compare, compareWithDatabase, excessOf, Tally } from './agreement.ts';
import { mediumHistory, smallHistory } from './histories.ts';

const HISTORIES = 2_000;
const MEDIUM_SIZE = 300;

describe.each(TRANSACTION_MODELS)('the isolation checker on %s', (model) => {
  it('agrees with exhaustive search', () => {
    const tally = new Tally();
    for (let seed = 1; seed <= HISTORIES; seed++) compare(smallHistory(model, seed), tally);
    expect(excessOf(model, tally)).toBeUndefined();
    // Both verdicts are well represented at every level.
    for (const { valid, invalid } of tally.levels.values())
      expect(Math.min(valid, invalid)).toBeGreaterThan(HISTORIES / 10);
    expect([...tally.anomalies]).toEqual(
      expect.arrayContaining([
        ...['G1a', 'G1b', 'G1c', 'G-single-item', 'G-nonadjacent-item', 'G2-item'],
        ...['G-single-item-process', 'G-single-item-realtime'],
        ...['future-read', 'garbage-read', 'internal', 'lost-update'],
        ...(model === 'list-append'
          ? ['G0', 'dirty-update', 'duplicate-elements', 'incompatible-order']
          : ['cyclic-versions']),
      ]),
    );
  });

  it('reports no violation of the isolation level at which a simulated database runs', () => {
    for (let seed = 1; seed <= 2 * ISOLATION_LEVELS.length; seed++)
      compareWithDatabase(mediumHistory(model, seed, MEDIUM_SIZE));
  });
});
