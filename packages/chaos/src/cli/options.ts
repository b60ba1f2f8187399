import { z } from 'zod';

import { ENVIRONMENT_CHOICES } from '../environment/choose-environment.ts';
import { ChaosError } from '../errors.ts';
import { parseDuration } from '../util/temporal.ts';
import { describeUnknown } from '../util/unknown-names.ts';
import { WORKLOAD_NAMES } from '../workload/make-workload.ts';
import type { WorkloadName } from '../workload/workload.ts';

export const SYSTEM_NAMES = ['seaworthy', 'naive'] as const;
export const API_NAMES = ['own', 'etcd'] as const;

export function whole(least: number, most: number): z.ZodType<number> {
  const message = `expected a whole number from ${least} to ${most}`;
  return z.coerce.number(message).int(message).min(least, message).max(most, message);
}

const seconds = z.union([z.string(), z.number()]).transform((given, context) => {
  try {
    const milliseconds = parseDuration(String(given));
    if (milliseconds >= 1000 && milliseconds <= 86_400_000) return milliseconds / 1000;
    context.addIssue({ code: 'custom', message: 'expected a duration from 1 s to 24 h' });
  } catch (error) {
    if (!(error instanceof ChaosError)) throw error;
    context.addIssue({ code: 'custom', message: error.message });
  }
  return z.NEVER;
});

const list = z
  .union([z.string(), z.array(z.string())])
  .transform((given) =>
    (typeof given === 'string' ? given.split(',') : given)
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  );

function oneOf<const Names extends readonly [string, ...string[]]>(
  names: Names,
): z.ZodEnum<{ [K in Names[number]]: K }> {
  return z.enum(names, {
    error: ({ input }) => `expected one of ${names.join(', ')}, found ${JSON.stringify(input)}`,
  });
}

/** The name of a run, which is also the name of its folder. */
export const runName = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/,
    'expected letters, digits, dots, dashes and underscores, at most 64',
  )
  .refine((name) => name !== 'latest', '"latest" is reserved');

/** The settings of a run: fields of an experiment file and, with the same names, flags. */
const fields = {
  name: runName,
  env: z.enum(ENVIRONMENT_CHOICES, {
    error: ({ input }) =>
      input === 'sim'
        ? 'simulations take no experiment file: use run --env sim --seeds 1..1000'
        : `expected one of ${ENVIRONMENT_CHOICES.join(', ')}, sim, found ${JSON.stringify(input)}`,
  }),
  system: oneOf(SYSTEM_NAMES),
  api: oneOf(API_NAMES),
  nodes: whole(1, 9),
  timeLimit: seconds,
  concurrency: whole(1, 1000),
  rate: z.coerce
    .number('expected operations per second')
    .positive('expected operations per second, above 0')
    .max(100_000, 'expected at most 100000 operations per second'),
  workload: oneOf(WORKLOAD_NAMES as readonly [WorkloadName, ...WorkloadName[]]),
  nemesis: list,
  seed: whole(0, 4_294_967_295),
  keep: z.boolean(),
  store: z.string().min(1, 'expected a folder'),
  server: z.string().min(1, 'expected a file'),
  operators: z.boolean(),
  from: z.string().min(1, 'expected a file'),
  image: z.string().min(1, 'expected an image'),
  keys: whole(1, 1000),
  minOperations: whole(0, 1_000_000_000),
};

/** `door` is the deprecated name of `api`, which wins if both are given. */
const schema = z.strictObject({ ...fields, door: fields.api }).partial();

export type RunSettings = Omit<z.infer<typeof schema>, 'door'>;

/** Validates settings and reports all errors at once. `source` names their origin in the message. */
export function readSettings(given: unknown, source: string): RunSettings {
  const parsed = schema.safeParse(given);
  if (parsed.success) {
    const { door, ...settings } = parsed.data;
    return door === undefined ? settings : { api: door, ...settings };
  }
  const lines = parsed.error.issues.map(({ path, message, code, ...issue }) => {
    if (code === 'unrecognized_keys' && 'keys' in issue) {
      const known = Object.keys(fields);
      const unknown = issue.keys.map((key) => describeUnknown('setting', key, known)).join(', ');
      return `${unknown}; known are ${known.join(', ')}`;
    }
    return path.length === 0 ? message : `${nameOf(String(path[0]), source)}: ${message}`;
  });
  throw new ChaosError('bad_arguments', lines.map((line) => `${source}: ${line}`).join('\n'));
}

function nameOf(setting: string, source: string): string {
  return source === FLAGS ? flagOf(setting) : setting;
}

export function flagOf(name: string): string {
  return `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** The shell command that gives a run these settings. */
export function commandOf(settings: RunSettings): string {
  const flags = Object.entries(settings).flatMap(([setting, value]) => {
    if (value === undefined || value === false) return [];
    const flag = flagOf(setting);
    return value === true ? [flag] : [flag, quoteForShell(String(value))];
  });
  return ['seaworthy-chaos run', ...flags].join(' ');
}

function quoteForShell(word: string): string {
  return /^[\w.,:/=@%+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** The source of settings from the command line. */
export const FLAGS = 'command line';
