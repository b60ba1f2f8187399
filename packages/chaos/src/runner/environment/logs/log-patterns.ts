import { isRegExp } from 'node:util/types';

import { z } from 'zod';

import { parseDefinition } from '../../../util/parse-definition.ts';

/** What the nodes' logs must show. A string matches every line that contains it. */
export interface LogPatterns {
  /** A line that matches one of these is a violation. */
  readonly never?: readonly (string | RegExp)[];
  /** Each of these that no node has logged is listed as untested. */
  readonly sometimes?: readonly (string | RegExp)[];
}

const patterns = z
  .array(
    z.custom(
      (given) => isRegExp(given) || (typeof given === 'string' && /^[^\n]+$/.test(given)),
      'expected a regular expression, or a text of one line that is not empty',
    ),
    "expected a list, such as ['installed a snapshot', /^panic:/]",
  )
  .optional();

const schema = z.strictObject(
  { never: patterns, sometimes: patterns },
  "expected an object such as { never: [/^panic:/], sometimes: ['installed a snapshot'] }",
);

/** Throws `bad_arguments` unless the field `logs` of a system is missing or valid. */
export function checkLogPatterns(given: unknown): void {
  if (given !== undefined) parseDefinition('system.logs', schema, given);
}
