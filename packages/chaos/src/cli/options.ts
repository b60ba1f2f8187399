import { nearest } from '@seaworthy/client/internal';
import { z } from 'zod';

import { ChaosError } from '../errors.ts';
import { ENVIRONMENT_CHOICES } from '../runner/environment/choose-environment.ts';
import { NEMESIS_NAMES, roleOfFault } from '../runner/nemesis/faults/index.ts';
import { list, SETTINGS, whole } from '../runner/run/setup/settings.ts';
import { isolationLevel } from '../runner/workloads/options.ts';
import { WORKLOAD_NAMES, type WorkloadName } from '../runner/workloads/workload-names.ts';
import { quoteForShell } from '../util/shell-words.ts';
import { describeUnknown } from '../util/unknown-names.ts';

/** Each is a test file in `examples`. */
export const EXAMPLE_SYSTEMS = ['etcd', 'redis', 'nats', 'postgres', 'mariadb'] as const;
export const SYSTEM_NAMES = ['seaworthy', 'naive', ...EXAMPLE_SYSTEMS] as const;
export const API_NAMES = ['own', 'etcd'] as const;

/** Flags that only the simulation has. */
export const SIM_FLAGS = ['seeds', 'duration', 'workers', 'json', 'trace', 'steer'] as const;

function oneOf<const Names extends readonly [string, ...string[]]>(
  names: Names,
): z.ZodEnum<{ [K in Names[number]]: K }> {
  return z.enum(names, {
    error: ({ input }) => `expected one of ${names.join(', ')}, found ${JSON.stringify(input)}`,
  });
}

const file = z.string().min(1, 'expected a file');

/** The settings of a run: fields of an experiment file and, with the same names, flags. */
const fields = {
  name: SETTINGS.name,
  env: z.enum(ENVIRONMENT_CHOICES, {
    error: ({ input }) =>
      input === 'sim'
        ? 'simulations take no experiment file: use run --env sim --seeds 1..1000'
        : `expected one of ${ENVIRONMENT_CHOICES.join(', ')}, sim, found ${JSON.stringify(input)}`,
  }),
  system: oneOf(SYSTEM_NAMES),
  api: oneOf(API_NAMES),
  nodes: SETTINGS.nodes,
  clientRoles: SETTINGS.clientRoles,
  faultRoles: SETTINGS.faultRoles,
  clientService: SETTINGS.clientService,
  timeLimit: SETTINGS.timeLimit,
  concurrency: SETTINGS.concurrency,
  rate: SETTINGS.rate,
  workload: oneOf(WORKLOAD_NAMES as readonly [WorkloadName, ...WorkloadName[]]),
  nemesis: list,
  seed: SETTINGS.seed,
  keep: z.boolean(),
  store: z.string().min(1, 'expected a folder'),
  server: file,
  operators: z.boolean(),
  from: file,
  image: z.string().min(1, 'expected an image'),
  sync: oneOf(['group', 'each', 'none']),
  keys: SETTINGS.keys,
  minOperations: SETTINGS.minOperations,
  waive: SETTINGS.waive,
  strict: SETTINGS.strict,
  tolerates: SETTINGS.tolerates,
  variant: SETTINGS.name,
  client: z.string().min(1, 'expected a program'),
  consistency: oneOf(['eventual', 'linearizable']),
  isolation: isolationLevel,
  interval: SETTINGS.interval,
  overlap: SETTINGS.overlap,
  thorough: SETTINGS.thorough,
  diskSize: SETTINGS.diskSize,
  compose: list,
  allowOutside: list,
  setUpServices: list,
  port: SETTINGS.port,
  ssh: list,
  sshUser: z.string(),
  sshPort: SETTINGS.port,
  sshIdentity: file,
  sshConfig: file,
  testCount: whole(1, 1_000_000),
  jobs: whole(1, 64),
  stopAtFirstViolation: z.boolean(),
  junit: file,
  markdown: file,
  shrink: z.boolean(),
  shrinkRuns: whole(1, 100_000),
  plan: file,
};

const schema = z.strictObject({ ...fields, door: fields.api }).partial();

export type RunSettings = Omit<z.infer<typeof schema>, 'door'>;

/** Validates settings and reports all errors at once. `source` names their origin in the message. */
export function readSettings(given: unknown, source: string): RunSettings {
  const parsed = schema.safeParse(given);
  if (parsed.success) {
    const { door, ...settings } = parsed.data;
    if (door === undefined) return settings;
    if ((settings.api ?? door) === door) return { ...settings, api: door };
    throw new ChaosError(
      'bad_arguments',
      `${source}: door is another name for api, so give only one of them`,
    );
  }
  const lines = parsed.error.issues.map(({ path, message, code, ...issue }) => {
    if (code === 'unrecognized_keys' && 'keys' in issue) {
      const known = Object.keys(fields);
      const unknown = issue.keys.map((key) => describeUnknown('setting', key, known)).join(', ');
      return `${unknown}; the known settings are ${known.join(', ')}`;
    }
    return path.length === 0 ? message : `${nameOf(String(path[0]), source)}: ${message}`;
  });
  throw new ChaosError('bad_arguments', lines.map((line) => `${source}: ${line}`).join('\n'));
}

/** Throws `bad_arguments` if one of these settings was given, since it would have no effect. */
export function refuseSettings(
  settings: RunSettings,
  names: readonly (keyof RunSettings)[],
  why: string,
): void {
  const given = names.find((name) => settings[name] !== undefined && settings[name] !== false);
  if (given !== undefined) throw new ChaosError('bad_arguments', `${flagOf(given)}: ${why}`);
}

/**
 * The fault names in `--nemesis`, if the flag was given. `none` means no faults. `own` lists additional valid names.
 */
export function faultsOf(
  { nemesis: names }: RunSettings,
  own: readonly string[] = [],
): readonly string[] | undefined {
  if (names === undefined) return undefined;
  if (names.length === 1 && names[0] === 'none') return [];
  const known = [...NEMESIS_NAMES, ...own];
  const unknown = names.filter((name) => !known.includes(name) && roleOfFault(name) === undefined);
  if (names.length > 0 && unknown.length === 0) return names;
  const found = unknown.map((name) => `${name} (the nearest is ${nearest(name, known)})`);
  throw new ChaosError(
    'bad_arguments',
    `--nemesis: expected a list of ${known.join(', ')}, or none; found ${found.join(', ') || 'nothing'}`,
  );
}

function nameOf(setting: string, source: string): string {
  return source === FLAGS ? flagOf(setting) : setting;
}

export function flagOf(name: string): string {
  return `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** The shell command that gives a run these settings. */
export function commandOf(settings: RunSettings, testFile?: string): string {
  return [
    'seaworthy-chaos run',
    ...(testFile === undefined ? [] : [quoteForShell(testFile)]),
    ...toFlags(settings),
  ].join(' ');
}

export function toFlags(settings: object): string[] {
  return Object.entries(settings).flatMap(([setting, value]) => {
    if (value === undefined || value === false) return [];
    const flag = flagOf(setting);
    return value === true ? [flag] : [flag, quoteForShell(String(value))];
  });
}

/** The name by which error messages refer to settings from the command line. */
export const FLAGS = 'command line';

export function omitSettings(settings: RunSettings, names: readonly (keyof RunSettings)[]): RunSettings {
  return Object.fromEntries(
    Object.entries(settings).filter(([name]) => !names.some((each) => each === name)),
  );
}
