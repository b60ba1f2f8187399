import { parseArgs } from 'node:util';
import { TRANSACTION_MODELS } from '../../src/isolation/transaction.ts';
import { compare, compareWithDatabase, Disagreement, excessOf, Tally } from './agreement.ts';
import { mediumHistory, smallHistory } from './histories.ts';

const USAGE = `Holds the isolation checker against exhaustive search, over random small histories of both models at every level.
  --histories N   how many, both models together (default 200,000)
  --from SEED     the first seed of each model (default 1)
`;

/** For every this many small histories, a simulated database produces one history of 100 to 2,000 transactions. */
const MEDIUM = 500;
/** The maximum number of disagreements of a model that are printed with their history. */
const SHOWN = 5;

const { values: flags } = parseArgs({
  options: {
    histories: { type: 'string', default: '200000' },
    from: { type: 'string', default: '1' },
    help: { type: 'boolean', default: false },
  },
});

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

function numberOf(name: 'histories' | 'from'): number {
  const number = Number(flags[name]);
  if (!Number.isSafeInteger(number) || number < 1)
    throw new RangeError(`--${name}: expected a whole number from 1, found ${flags[name]}`);
  return number;
}

function printRow(name: string, cells: readonly (string | number)[]): void {
  print(name.padEnd(36) + cells.map((cell) => cell.toLocaleString('en').padStart(10)).join(''));
}

function main(): void {
  if (flags.help) return print(USAGE);
  const first = numberOf('from');
  const count = Math.ceil(numberOf('histories') / TRANSACTION_MODELS.length);
  for (const model of TRANSACTION_MODELS) {
    const tally = new Tally();
    let medium = 0;
    let disagreements = 0;
    for (let seed = first; seed < first + count; seed++) {
      try {
        compare(smallHistory(model, seed), tally);
        if (seed % MEDIUM !== 0) continue;
        compareWithDatabase(mediumHistory(model, seed / MEDIUM, 100 * (1 + ((seed / MEDIUM) % 19))));
        medium += 1;
      } catch (error) {
        if (!(error instanceof Disagreement)) throw error;
        if (++disagreements <= SHOWN) print(error.message);
        process.exitCode = 1;
      }
    }
    print(
      `\n${model}: ${tally.histories.toLocaleString('en')} small and ${medium} medium histories agree, ${disagreements} disagree`,
    );
    printRow('level', ['invalid', 'missed', 'valid', 'unproved']);
    for (const [level, { invalid, missed, valid, unproved }] of tally.levels)
      printRow(level, [invalid, missed, valid, unproved]);
    const excess = excessOf(model, tally);
    if (excess === undefined) continue;
    print(`too much is left open: ${excess}`);
    process.exitCode = 1;
  }
}

main();
