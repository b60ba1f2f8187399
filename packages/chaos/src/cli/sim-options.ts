import { z } from 'zod';

import { ChaosError } from '../errors.ts';
import { runName, whole } from '../runner/run/setup/settings.ts';
import { parseSeeds, type SeedRange } from '../simulator/engine/seed-range.ts';
import { DEFAULTS } from '../util/defaults.ts';
import { parseDuration } from '../util/temporal.ts';
import { flagOf, SIM_FLAGS } from './options.ts';

/** Flags of `run` that the simulation shares with other environments. */
const SHARED = ['env', 'nodes', 'seed', 'store', 'name', 'plan', 'shrinkRuns'] as const;

const DEFAULT_SEEDS: SeedRange = { first: 1, last: DEFAULTS.sim.seeds };

/** Turns a parser that throws {@link ChaosError} into a schema. */
function read<Value>(parse: (text: string) => Value): z.ZodType<Value, unknown> {
  return z.string().transform((text, context) => {
    try {
      return parse(text);
    } catch (error) {
      if (!(error instanceof ChaosError)) throw error;
      context.addIssue({ code: 'custom', message: error.message.replace(/^--\w+: /, '') });
      return z.NEVER;
    }
  });
}

function parseLength(text: string): number {
  const milliseconds = parseDuration(text);
  if (milliseconds >= 100 && milliseconds <= 86_400_000) return milliseconds;
  throw new ChaosError('bad_arguments', 'expected a duration from 100ms to 24 h');
}

const schema = z
  .strictObject({
    env: z.literal('sim'),
    seeds: read(parseSeeds),
    seed: read(parseSeeds),
    duration: read(parseLength),
    nodes: whole(1, 9),
    workers: whole(1, 1_000),
    shrinkRuns: whole(0, 100_000),
    steer: whole(1, 100),
    json: z.boolean(),
    // `--strict` is accepted but changes nothing, because a simulation makes no assumptions.
    strict: z.boolean(),
    plan: z.string().min(1, 'expected a file'),
    trace: z.string().min(1, 'expected a file, or - for standard output'),
    store: z.string().min(1, 'expected a folder'),
    name: runName,
  })
  .partial();

export interface SimSettings {
  readonly seeds: SeedRange;
  readonly plan?: string;
  /** Milliseconds of virtual time. */
  readonly duration?: number;
  readonly nodes?: number;
  readonly workers?: number;
  readonly shrinkRuns?: number;
  readonly steer?: number;
  readonly json: boolean;
  readonly trace?: string;
  readonly store?: string;
  readonly name?: string;
}

/** Validates the flags of `run --env sim`. Throws `bad_arguments`, with every mistake. */
export function readSimSettings(flags: Readonly<Record<string, unknown>>): SimSettings {
  const parsed = schema.safeParse(flags);
  if (!parsed.success) throw refusal(parsed.error.issues.flatMap(describe));
  const { env: _, seed, seeds = seed ?? DEFAULT_SEEDS, json = false, ...rest } = parsed.data;
  const given = ['plan', 'seeds', 'seed'].filter((name) => flags[name] !== undefined);
  if (given.length > 1) throw refusal([`expected one of ${given.map(flagOf).join(' and ')}, found both`]);
  const drawn = ['nodes', 'duration'].filter((name) => flags[name] !== undefined);
  if (rest.plan !== undefined && drawn.length > 0)
    throw refusal([
      `${drawn.map(flagOf).join(', ')}: cannot be combined with --plan, since the plan determines it`,
    ]);
  if (rest.plan !== undefined && rest.steer !== undefined)
    throw refusal(['--steer: expected seeds to choose from, found --plan']);
  return { ...(rest as Partial<SimSettings>), seeds, json };
}

function describe(issue: z.core.$ZodIssue): string[] {
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map(
      (key) =>
        `${flagOf(key)} is not available in simulations; use ${[...SHARED, ...SIM_FLAGS].map(flagOf).join(', ')}`,
    );
  return [`${flagOf(String(issue.path[0]))}: ${issue.message}`];
}

function refusal(lines: readonly string[]): ChaosError {
  return new ChaosError('bad_arguments', lines.map((line) => `command line: ${line}`).join('\n'));
}
