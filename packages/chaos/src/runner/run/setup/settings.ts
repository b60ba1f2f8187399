import { z } from 'zod';

import { ChaosError } from '../../../errors.ts';
import { parseDuration } from '../../../util/temporal.ts';
import { RULES } from '../../history/run-notes.ts';

export function whole(least: number, most: number): z.ZodType<number> {
  const message = `expected a whole number from ${least} to ${most}`;
  return z.coerce.number(message).int(message).min(least, message).max(most, message);
}

/** A duration from `least` seconds to a day, in seconds. */
function seconds(least: number): z.ZodType<number> {
  return z.union([z.string(), z.number()]).transform((given, context) => {
    try {
      const found = parseDuration(String(given)) / 1000;
      if (found >= least && found <= 86_400) return found;
      context.addIssue({ code: 'custom', message: `expected a duration from ${least} s to 24 h` });
    } catch (error) {
      if (!(error instanceof ChaosError)) throw error;
      context.addIssue({ code: 'custom', message: error.message });
    }
    return z.NEVER;
  });
}

/** A list, or a comma-separated string. */
export const list: z.ZodType<string[]> = z
  .union([z.string(), z.array(z.string())])
  .transform((given) =>
    (typeof given === 'string' ? given.split(',') : given)
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  );

/** The name of a run, which is also the name of its folder. */
export const runName = z
  .string()
  .regex(
    /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/,
    'expected letters, digits, dots, dashes and underscores, at most 64',
  )
  .refine((name) => name !== 'latest', '"latest" is reserved');

const MAX_NODES = 9;

/** A node's name must be a valid file name, because it is also the name of the node's log file. */
function areNodeNames(names: readonly string[], most: number): boolean {
  const areDistinct = new Set(names).size === names.length;
  return areDistinct && names.length <= most && names.every((name) => /^\w[\w.-]*$/.test(name));
}

/** Nodes by role, `{ db: 2 }` or `db=2`, become entries such as `db=db1` and `db=db2`. */
function entriesOf(given: unknown): string[] {
  const byRole = z
    .record(z.string(), z.union([z.number().transform(String), z.string(), z.array(z.string()).min(1)]))
    .safeParse(given).data;
  const entries = byRole
    ? Object.entries(byRole).flatMap(([role, names]) => [names].flat().map((name) => `${role}=${name}`))
    : (list.safeParse(given).data ?? []);
  return entries.flatMap((entry) => {
    const [, role, count] = /^(.*)=([1-9])$/.exec(entry) ?? [];
    return role === undefined ? entry : numberedNodes(Number(count), `${role}=${role}`);
  });
}

const ROLE_PREFIX = /^[A-Za-z][\w-]*=(?![\d.]+$)/;

export const nodesUpTo = (most: number): z.ZodType<number | string[]> =>
  z.unknown().transform((given, context): number | string[] => {
    const isCount = typeof given === 'number' || (typeof given === 'string' && !Number.isNaN(Number(given)));
    const count = isCount ? whole(1, most).safeParse(given).data : undefined;
    if (count !== undefined) return count;
    const entries = isCount ? [] : entriesOf(given);
    const haveRoles = entries.every((entry) => ROLE_PREFIX.test(entry));
    const names = haveRoles ? entries.map((entry) => entry.replace(ROLE_PREFIX, '')) : entries;
    if (names.length > 0 && areNodeNames(names, most)) return entries;
    const message = entries.some((entry) => entry.includes('='))
      ? `expected 1 to ${most} different nodes, each with a role, such as db=3,app=web`
      : `expected a whole number from 1 to ${most}, or as many different names`;
    context.addIssue({ code: 'custom', message });
    return z.NEVER;
  });

const roles = list.refine((names) => names.length > 0, 'expected the names of roles');

/** The settings that a test file, an experiment file and the flags have in common. */
export const SETTINGS = {
  name: runName,
  nodes: nodesUpTo(MAX_NODES),
  clientRoles: roles,
  faultRoles: roles,
  clientService: z.string().min(1, 'expected the name of a service'),
  timeLimit: seconds(1),
  interval: seconds(2),
  overlap: whole(1, 9),
  thorough: z.boolean('expected true or false'),
  strict: z.boolean('expected true or false'),
  tolerates: whole(0, 8),
  concurrency: whole(1, 1000),
  rate: z.coerce
    .number('expected operations per second')
    .positive('expected operations per second, above 0')
    .max(100_000, 'expected at most 100000 operations per second'),
  seed: whole(0, 4_294_967_295),
  keys: whole(1, 1000),
  minOperations: whole(0, 1_000_000_000),
  diskSize: whole(32, 1_000_000),
  port: whole(1, 65_535),
  waive: list.pipe(
    z.array(
      z.enum(RULES, {
        error: ({ input }) => `expected some of ${RULES.join(', ')}, found ${JSON.stringify(input)}`,
      }),
    ),
  ),
} as const;

/** `n1`, `n2` and so on. */
export function numberedNodes(count: number, prefix = 'n'): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}${index + 1}`);
}
