import { TRANSACTION_MODELS } from '../../src/isolation/transaction.ts';
import { compare, compareWithDatabase, Disagreement, excessOf, Tally } from '../isolation/agreement.ts';
import { mediumHistory, smallHistory } from '../isolation/histories.ts';
import type { Catch } from './seed-search.ts';

/** There is one history of {@link MEDIUM_SIZE} transactions per this many small ones. */
const MEDIUM = 25;
const MEDIUM_SIZE = 100;

function searchUpTo(last: number): Catch | null {
  const tallies = TRANSACTION_MODELS.map((model) => [model, new Tally()] as const);
  let histories = 0;
  for (let seed = 1; seed <= last; seed++) {
    for (const [model, tally] of tallies) {
      histories += 1;
      let way: string | undefined;
      try {
        compare(smallHistory(model, seed), tally);
        if (seed % MEDIUM === 0) compareWithDatabase(mediumHistory(model, seed / MEDIUM, MEDIUM_SIZE));
        way = excessOf(model, tally);
      } catch (error) {
        if (!(error instanceof Disagreement)) throw error;
        way = error.what;
      }
      if (way !== undefined) return { spec: model, seed, way, histories };
    }
  }
  return null;
}

process.stdout.write(`${JSON.stringify(searchUpTo(Number(process.argv[2])))}\n`);
