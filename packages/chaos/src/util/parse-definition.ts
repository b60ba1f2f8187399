import { z } from 'zod';

import { ChaosError } from '../errors.ts';
import { showValue } from './show-value.ts';
import { describeUnknown } from './unknown-names.ts';

export const functionSchema: z.ZodType<unknown> = z.custom(
  (value) => typeof value === 'function',
  'expected a function',
);

/** Validates an object that a test defines. Throws `bad_arguments` with one line for each mistake. */
export function parseDefinition<Schema extends z.ZodObject>(
  what: string,
  schema: Schema,
  given: unknown,
): z.output<Schema> {
  const parsed = schema.safeParse(given);
  if (parsed.success) return parsed.data;
  const lines = parsed.error.issues.flatMap((issue) => {
    const place = [what, ...issue.path.map(String)].join('.');
    if (issue.code !== 'unrecognized_keys' || issue.path.length > 0) return [`${place}: ${issue.message}`];
    return issue.keys.map((key) => `${place}: ${describeUnknown('field', key, Object.keys(schema.shape))}`);
  });
  throw new ChaosError('bad_arguments', lines.join('\n'));
}

/** The schemas of the fields of `Options`. With `satisfies`, the compiler checks that no field is missing. */
export type FieldsOf<Options> = Record<keyof Options, z.ZodType>;

/** The schema of an option whose error says what was expected and what was found. */
export function expecting<Value>(expected: string, isValid: (value: Value) => boolean): z.ZodType {
  return z.custom((value) => isValid(value as Value), {
    error: ({ input }) =>
      `expected ${expected}, found ${typeof input === 'string' ? input : showValue(input)}`,
  });
}

function optionalOfType(expected: string, type: string): z.ZodType {
  return expecting(expected, (value) => typeof value === type).optional();
}

/** The schemas of options of which only the type is checked. */
export const OPTIONAL: Readonly<Record<'text' | 'number' | 'flag' | 'function' | 'object', z.ZodType>> = {
  text: optionalOfType('a string', 'string'),
  number: optionalOfType('a number', 'number'),
  flag: optionalOfType('true or false', 'boolean'),
  function: optionalOfType('a function', 'function'),
  object: optionalOfType('an object', 'object'),
};

/**
 * Validates the options that `where` received. The caller goes on with its own object, whose methods may use `this`.
 * Throws `bad_arguments` with one line for each mistake.
 */
export function checkOptions(
  where: string,
  schema: z.ZodObject,
  given: unknown,
  renamed: Readonly<Record<string, string>> = {},
): void {
  if (typeof given !== 'object' || given === null)
    throw new ChaosError('bad_arguments', `${where}: expected an object, found ${showValue(given)}`);
  // The other fields of a class instance are its state, not options.
  const isPlain = [Object.prototype, null].includes(Object.getPrototypeOf(given) as object | null);
  const issues = (isPlain ? schema : schema.strip()).safeParse(given).error?.issues ?? [];
  const unknown = new Set([
    ...Object.keys(renamed).filter((name) => name in given),
    ...issues.flatMap((issue) => (issue.code === 'unrecognized_keys' ? issue.keys : [])),
  ]);
  const known = Object.keys(schema.shape);
  const lines = [
    ...[...unknown].map((name) => `${where}: ${describeUnknown('option', name, known, renamed)}`),
    ...issues.flatMap(({ code, path, message }) =>
      code === 'unrecognized_keys' ? [] : `${path.join('.')}: ${message}`,
    ),
  ];
  if (lines.length > 0) throw new ChaosError('bad_arguments', lines.join('\n'));
}
