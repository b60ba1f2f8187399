import { writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

import { ChaosError } from '../../../packages/chaos/src/errors.ts';
import { EXIT } from '../../../packages/chaos/src/runner/run/exit-codes.ts';
import type { Reach } from '../marks/reach.ts';
import { readReach } from '../marks/read-reach.ts';
import { checkExplanations } from './check-explanations.ts';
import { Copy } from './copy.ts';
import { drawMutants, type Drawn } from './draw.ts';
import { EXPLAINED, HARMLESS, type Explained } from './explained.ts';
import { readOptions, USAGE, type MutantOptions } from './options.ts';
import { describeSummary, ENOUGH, lineOf, nameOf, summarize, type Outcome } from './report.ts';
import { Simulator } from './simulator.ts';
import { UnitTests } from './unit-tests.ts';

/** These few catch most of what the simulator catches at all. */
const FIRST_SEEDS = 4;

type Detector = (drawn: Drawn) => Promise<Outcome['caught']>;

/** Runs the command and returns its exit code. `packages` is the directory of all packages. */
export async function runMutants(
  args: readonly string[],
  packages: string,
  signal: AbortSignal,
  print: (line: string) => void,
): Promise<number> {
  try {
    const options = readOptions(args);
    if (options.help) {
      print(USAGE);
      return EXIT.valid;
    }
    const mistakes = checkExplanations(packages);
    for (const mistake of mistakes) print(mistake);
    const exitCode = await runInCopy(options, packages, signal, print);
    return mistakes.length > 0 ? EXIT.invalid : exitCode;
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
    const reach = options.marks === null ? null : readReach(options.marks, copy.packages);
    const { drawn, refused } = drawMutants(copy.packages, options);
    if (options.list) {
      for (const { mutant } of drawn) print(nameOf(mutant));
      return EXIT.valid;
    }
    const simulator = await Simulator.of(copy, options.workers, signal);
    const tests = new UnitTests(copy, signal);
    const detectors =
      reach === null ? detectorsFor(options, simulator, tests) : [guidedDetector(options, simulator, reach)];
    const outcomes: Outcome[] = [];
    const explanations = reach === null ? EXPLAINED : [...EXPLAINED, ...HARMLESS];
    const isNamed = options.only.length > 0;
    for (const each of drawn) {
      const outcome = explain(each, isNamed ? [] : explanations) ?? (await tryMutant(each, copy, detectors));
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

/** Orders the detectors by cost: those that take seconds before those that take minutes. */
function detectorsFor(options: MutantOptions, simulator: Simulator, tests: UnitTests): readonly Detector[] {
  const ifWanted = (detector: Detector): Detector[] => (options.tests ? [detector] : []);
  const seeds = Array.from({ length: options.seeds }, (_, position) => position + 1);
  const first = [
    ...ifWanted(({ mutant: { file }, ...texts }) => tests.detectNearby({ file, ...texts })),
    () => simulator.searchSeeds(seeds.slice(0, FIRST_SEEDS)),
  ];
  if (options.quick) return first;
  return [
    ...first,
    ...ifWanted(({ mutant: { file }, ...texts }) => tests.detect({ file, ...texts })),
    () => simulator.searchSeeds(seeds.slice(FIRST_SEEDS)),
  ];
}

/** Runs only seeds that reach the change, and that `chaos:sim-marks` saw pass without it. */
function guidedDetector({ seeds }: MutantOptions, simulator: Simulator, reach: Reach): Detector {
  return ({ mutant }) => simulator.searchSeeds(reach.seedsFor(mutant, seeds), true);
}

/** Skips an explained mutant. One that was named with `--only` has no `explanations`. */
function explain({ mutant }: Drawn, explanations: readonly Explained[]): Outcome | null {
  const explained = explanations.find(({ id }) => id === mutant.id);
  if (explained === undefined) return null;
  return { mutant, explained: explained.why, caught: null, wallMs: 0 };
}

async function tryMutant(drawn: Drawn, copy: Copy, detectors: readonly Detector[]): Promise<Outcome> {
  const { mutant, sound, text } = drawn;
  const { file } = mutant;
  const beganMs = performance.now();
  await copy.write(file, text);
  try {
    let caught: Outcome['caught'] = null;
    for (const detector of detectors) caught ??= await detector(drawn);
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
