import { writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

import { ChaosError } from '../../src/errors.ts';
import { EXIT } from '../../src/run/exit-codes.ts';
import { Copy } from './copy.ts';
import { drawMutants, type Drawn } from './draw.ts';
import { EXPLAINED } from './explained.ts';
import { readOptions, USAGE, type MutantOptions } from './options.ts';
import { describeSummary, ENOUGH, lineOf, nameOf, summarize, type Outcome } from './report.ts';
import { Simulator } from './simulator.ts';
import { UnitTests, type Changed } from './unit-tests.ts';

/** These few catch most of what the simulator catches at all. */
const FIRST_SEEDS = 4;

type Hunter = (changed: Changed) => Promise<Outcome['caught']>;

/** Runs the command and returns its exit code. `packages` is the directory of all packages. */
export async function runMutants(
  args: readonly string[],
  packages: string,
  signal: AbortSignal,
  print: (line: string) => void,
): Promise<number> {
  try {
    const options = readOptions(args);
    if (!options.help) return await runInCopy(options, packages, signal, print);
    print(USAGE);
    return EXIT.valid;
  } catch (error) {
    if (!(error instanceof ChaosError) || error.code !== 'bad_arguments') throw error;
    print(error.message);
    return EXIT.badArguments;
  }
}

async function runInCopy(
  options: MutantOptions,
  packages: string,
  signal: AbortSignal,
  print: (line: string) => void,
): Promise<number> {
  const copy = await Copy.of(dirname(packages));
  try {
    const { drawn, refused } = drawMutants(copy.packages, options);
    if (options.list) {
      for (const { mutant } of drawn) print(nameOf(mutant));
      return EXIT.valid;
    }
    const simulator = await Simulator.of(copy, options.seeds, signal);
    const tests = new UnitTests(copy, signal);
    const hunters = huntersFor(options, simulator, tests);
    const outcomes: Outcome[] = [];
    const isNamed = options.only.length > 0;
    for (const each of drawn) {
      const outcome = explain(each, isNamed) ?? (await hunt(each, copy, hunters));
      outcomes.push(outcome);
      print(`${String(outcomes.length).padStart(3)}/${drawn.length} ${lineOf(outcome)}`);
      // Written after each mutant, so that the results survive an interruption.
      await keep(options, outcomes, refused, simulator);
    }
    const summary = summarize(outcomes);
    print(describeSummary(summary));
    if (refused.length > 0) print(`${refused.length} more were refused by the compiler`);
    for (const [seed, what] of simulator.alarms) print(`FALSE ALARM without a mutant: seed ${seed}, ${what}`);
    for (const file of tests.broken) print(`left out, as it fails without a mutant: ${file}`);
    return summary.share < ENOUGH || simulator.alarms.size > 0 ? EXIT.invalid : EXIT.valid;
  } finally {
    await copy.remove();
  }
}

/** Orders the hunters by cost: those that take seconds before those that take minutes. */
function huntersFor(options: MutantOptions, simulator: Simulator, tests: UnitTests): readonly Hunter[] {
  const ifWanted = (hunter: Hunter): Hunter[] => (options.tests ? [hunter] : []);
  const first = [...ifWanted((changed) => tests.huntNearby(changed)), () => simulator.hunt(1, FIRST_SEEDS)];
  if (options.quick) return first;
  return [...first, ...ifWanted((changed) => tests.hunt(changed)), () => simulator.hunt(FIRST_SEEDS + 1)];
}

/** Skips an explained mutant, unless it was named with `--only`. */
function explain({ mutant }: Drawn, isNamed: boolean): Outcome | null {
  const explained = EXPLAINED.find(({ id }) => id === mutant.id);
  if (explained === undefined || isNamed) return null;
  return { mutant, explained: explained.why, caught: null, wallMs: 0 };
}

async function hunt(
  { mutant, sound, text }: Drawn,
  copy: Copy,
  hunters: readonly Hunter[],
): Promise<Outcome> {
  const { file } = mutant;
  const beganMs = performance.now();
  await copy.write(file, text);
  try {
    let caught: Outcome['caught'] = null;
    for (const hunter of hunters) caught ??= await hunter({ file, sound, text });
    return { mutant, explained: null, caught, wallMs: performance.now() - beganMs };
  } finally {
    await copy.write(file, sound);
  }
}

async function keep(
  { json, seed, seeds }: MutantOptions,
  outcomes: readonly Outcome[],
  refused: readonly string[],
  { alarms }: Simulator,
): Promise<void> {
  if (json === null) return;
  const summary = summarize(outcomes);
  const all = { seed, seeds, summary, outcomes, refused, falseAlarms: Object.fromEntries(alarms) };
  await writeFile(json, `${JSON.stringify(all, null, 2)}\n`);
}
