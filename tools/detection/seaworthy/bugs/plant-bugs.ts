import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { bundle } from '../planting/bundle.ts';
import { PLANTED_BUGS } from './catalog.ts';
import type { Catch, SeedSearch } from './seed-search.ts';
import type { PlantedBug } from './planted-bug.ts';

const SEARCH_PROGRAM = '../tools/detection/seaworthy/bugs/seed-search.ts';
const MAX_SEEDS = 60;
/** Among this many seeds, about `MAX_SEEDS` have plans with features. */
const MAX_FEATURE_SEEDS = 480;
const MAX_EPISODE_SEEDS = 300;
/** The default seeds of a simulation. */
const MAX_ACCESS_SEEDS = 100;

/**
 * The result for one bug: when and by which check it was caught, and any violation of the unmodified code on
 * the same seeds.
 */
export interface Outcome {
  readonly bug: PlantedBug;
  readonly caught: Catch | null;
  readonly falseAlarm: Catch | null;
  readonly error: string | null;
}

export interface SearchOptions {
  /** Whether the generated plans are used unchanged, without the bug's overrides. Default false. */
  readonly generated?: boolean | undefined;
  /** The first seed that is tried. Default 1. */
  readonly from?: number | undefined;
  /** How many seeds are tried for each bug. Default: 60, or what the bug prescribes. */
  readonly seeds?: number | undefined;
  /** How many bugs are tried at a time. Default: one for each processor. */
  readonly workers?: number | undefined;
}

/** The control run: the first violation of the unmodified code in the seeds up to `to`. */
type Control = (plans: Omit<SeedSearch, 'from' | 'to'>, to: number) => Promise<Catch | null>;

/** Plants each bug in turn and lets seeds run until it is caught. `packages` is the directory of all packages. */
export async function plantBugs(
  packages: string,
  bugs: readonly PlantedBug[],
  onOutcome: (outcome: Outcome) => void,
  options: SearchOptions = {},
): Promise<readonly Outcome[]> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-bugs-'));
  try {
    const baseline = join(folder, 'sound.mjs');
    await bundle({ packages, entry: SEARCH_PROGRAM, outfile: baseline, bug: null });
    const control = controlWith(baseline, options.from ?? 1);
    const waiting = [...bugs];
    const outcomes: Outcome[] = [];
    const worker = async (): Promise<void> => {
      for (let bug = waiting.shift(); bug !== undefined; bug = waiting.shift()) {
        const outcome = await tryBug(packages, folder, control, bug, options);
        outcomes.push(outcome);
        onOutcome(outcome);
      }
    };
    await Promise.all(Array.from({ length: options.workers ?? availableParallelism() }, worker));
    return outcomes;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Caches control runs: many bugs use the same plans, which the unmodified code needs to run only once. */
function controlWith(baseline: string, from: number): Control {
  const done = new Map<string, { readonly to: number; readonly alarm: Promise<Catch | null> }>();
  return async (plans, to) => {
    const key = JSON.stringify(plans);
    let known = done.get(key) ?? { to: from - 1, alarm: Promise.resolve(null) };
    if (known.to < to) {
      const rest = { ...plans, from: known.to + 1, to };
      known = { to, alarm: known.alarm.then((alarm) => alarm ?? searchSeeds(baseline, rest)) };
      done.set(key, known);
    }
    const alarm = await known.alarm;
    return alarm !== null && alarm.seed <= to ? alarm : null;
  };
}

async function tryBug(
  packages: string,
  folder: string,
  control: Control,
  bug: PlantedBug,
  options: SearchOptions,
): Promise<Outcome> {
  const file = join(folder, `${bug.id}.mjs`);
  const prescribed: Partial<PlantedBug> = options.generated === true ? {} : bug;
  const { from = 1 } = options;
  const plans = {
    overrides: prescribed.overrides ?? {},
    needsFeatures: bug.needsFeatures ?? false,
    needsSlowClients: bug.needsSlowClients ?? false,
    needsTransactions: bug.needsTransactions ?? false,
    needsEpisodes: bug.needsEpisodes ?? false,
    needsAccessLoad: bug.needsAccessLoad ?? false,
    isGenerated: options.generated ?? false,
  };
  const usual = plans.needsEpisodes
    ? MAX_EPISODE_SEEDS
    : plans.needsAccessLoad
      ? MAX_ACCESS_SEEDS
      : MAX_SEEDS;
  const seeds = options.seeds ?? prescribed.seeds ?? (plans.needsFeatures ? MAX_FEATURE_SEEDS : usual);
  try {
    await bundle({ packages, entry: SEARCH_PROGRAM, outfile: file, bug });
    const caught = await searchSeeds(file, { ...plans, from, to: from + seeds - 1 });
    const falseAlarm = caught === null ? null : await control(plans, caught.seed);
    return { bug, caught, falseAlarm, error: null };
  } catch (error) {
    return { bug, caught: null, falseAlarm: null, error: String(error) };
  }
}

async function searchSeeds(file: string, task: SeedSearch): Promise<Catch | null> {
  const { stdout } = await promisify(execFile)(process.execPath, [file, JSON.stringify(task)], {
    maxBuffer: 1 << 26,
    timeout: 600_000,
  });
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? 'null') as Catch | null;
}

export { PLANTED_BUGS };
