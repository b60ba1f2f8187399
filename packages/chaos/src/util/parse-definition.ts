import { z } from 'zod';

import { ChaosError } from '../errors.ts';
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
