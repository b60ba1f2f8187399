import type { z } from '@hono/zod-openapi';

import { ApiError } from './api-error.ts';

export function parseJson(body: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch (error) {
    throw new ApiError(
      'invalid_request',
      `the body is not valid JSON: ${error instanceof Error ? error.message : ''}`,
    );
  }
}

/** Validates client input. Throws one `invalid_request` that lists all violations. */
export function checked<Schema extends z.ZodType>(
  schema: Schema,
  input: unknown,
  where: string,
): z.infer<Schema> {
  const result = schema.safeParse(input);
  if (result.success) return result.data;
  const faults = result.error.issues.map(({ path, message }) => [...path, message].join(': '));
  throw new ApiError('invalid_request', `${where}: ${faults.join('; ')}`);
}
