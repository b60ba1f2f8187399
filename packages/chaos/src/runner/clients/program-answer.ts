import { z } from 'zod';

import { messageOf } from '../../errors.ts';
import type { Json, Operation, Outcome } from '../history/operation.ts';
import { quote } from '../../util/quote.ts';

/** The line that a client program reads. `id` counts the operations of one program. */
export interface ProgramRequest extends Operation {
  readonly id: number;
}

// Strict, since a misspelled `value` would otherwise count as a wrong answer of the system.
const schema = z.strictObject({
  type: z.enum(['ok', 'fail', 'info'], 'expected "ok", "fail" or "info"'),
  value: z.unknown().optional(),
  error: z.string().nullish(),
  node: z.string().nullish(),
  commit: z.union([z.number(), z.string()], 'expected a whole number').nullish(),
  id: z.unknown().optional(),
  f: z.unknown().optional(),
  key: z.unknown().optional(),
});

/**
 * Parses the answer to `request`. If the line is not a valid answer, throws an error whose message completes the
 * sentence "the client …".
 */
export function parseAnswer(line: string, request: ProgramRequest): Outcome {
  const parsed = schema.safeParse(parseJson(line));
  if (!parsed.success) {
    const [{ path, message }] = parsed.error.issues as [z.core.$ZodIssue];
    const problem = [...path.map(String), message].join(': ');
    throw new Error(
      `answered ${quote(line)}, which does not have the form {"type":"ok","value":1} (${problem})`,
    );
  }
  const { type, value, error, node, commit = null } = parsed.data;
  for (const field of ['id', 'f', 'key'] as const) {
    if ((parsed.data[field] ?? request[field]) !== request[field])
      throw new Error(
        `answered ${quote(JSON.stringify(request))} with ${quote(line)}, whose ${field} differs`,
      );
  }
  return {
    type,
    ...(value === undefined ? {} : { value: value as Json }),
    ...(error ? { error } : {}),
    ...(node ? { node } : {}),
    ...(commit === null ? {} : { commit }),
  };
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line, refuseRounded);
  } catch (cause) {
    const why =
      cause instanceof SyntaxError
        ? 'which is not one line of JSON; print everything except answers to standard error'
        : `which cannot be recorded: ${messageOf(cause)}`;
    throw new Error(`printed ${quote(line)}, ${why}`, { cause });
  }
}

/**
 * Refuses numbers that have lost digits. Two different 64-bit ids could otherwise be rounded to the same number, and be
 * reported as a duplicate.
 */
function refuseRounded(_: string, value: unknown): unknown {
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
    throw new RangeError('a number beyond 2^53 loses digits, so send it as a string');
  return value;
}
