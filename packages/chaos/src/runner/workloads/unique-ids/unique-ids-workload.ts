import { z } from 'zod';

import { UniqueIdsCheck } from './unique-ids-check.ts';
import type { Json } from '../../history/operation.ts';
import { parseOptions } from '../options.ts';
import type { Workload } from '../workload.ts';

/** `generate`, which returns an id that it has never returned before. */
export function uniqueIdsWorkload(given?: unknown): Workload {
  parseOptions('unique-ids', z.strictObject({}), given);
  return {
    name: 'unique-ids',
    options: {},
    generator: { f: 'generate' },
    checker: { name: 'unique-ids', start: () => new UniqueIdsCheck() },
    results: { generate: idOf },
  };
}

function idOf(value: Json): Json {
  // JSON rounds a number beyond 2^53, so that different ids would look alike.
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
    throw new TypeError('expected an id of this size as a string');
  if (value === null || value === '' || typeof value === 'boolean')
    throw new TypeError('expected an id, such as a number or a string');
  return typeof value === 'number' ? String(value) : value;
}
