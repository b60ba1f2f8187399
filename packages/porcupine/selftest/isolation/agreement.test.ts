import { describe, expect, it } from 'vitest';
import { TRANSACTION_MODELS } from '../../src/isolation/transaction.ts';
import { compare, Tally } from './agreement.ts';
import { smallHistory } from './histories.ts';

const HISTORIES = 100;

describe('the isolation checker agrees with exhaustive search', () => {
  it.each(TRANSACTION_MODELS)('%s', (model) => {
    const tally = new Tally();
    for (let seed = 1; seed <= HISTORIES; seed++) compare(smallHistory(model, seed), tally);
    expect(tally.histories).toBe(HISTORIES);
  });
});
