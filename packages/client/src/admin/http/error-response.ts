import { SeaworthyError, type SeaworthyErrorCode } from '../../errors.ts';
import type { Endpoint } from '../../system/endpoint.ts';
import type { JsonAnswer } from '../../system/ports.ts';
import { ERROR_CODES, MEMBER_ERROR_CODES } from '../../wire/index.ts';

const CODES: ReadonlySet<string> = new Set([...ERROR_CODES, ...MEMBER_ERROR_CODES]);
/** The codes with which a server rejects a path or method that its release does not know. */
const TOO_OLD: ReadonlySet<unknown> = new Set(['not_found', 'method_not_allowed']);

export function tooOld(endpoint: Endpoint, feature: string): SeaworthyError {
  return new SeaworthyError(
    'unsupported',
    `${endpoint} runs an old release that does not support ${feature}; upgrade it first`,
  );
}

/** Converts an HTTP error response to a {@link SeaworthyError}. */
export function errorOf(
  endpoint: Endpoint,
  { status, body }: JsonAnswer,
  feature = 'members',
): SeaworthyError {
  const { code, error } = fieldsOf(body);
  if (TOO_OLD.has(code)) return tooOld(endpoint, feature);
  if (typeof code !== 'string' || typeof error !== 'string') {
    const text = `${endpoint} answered with status ${status}`;
    return new SeaworthyError(status < 500 ? 'protocol' : 'unavailable', text);
  }
  if (CODES.has(code)) return new SeaworthyError(code as SeaworthyErrorCode, error);
  // The code is either specific to the HTTP API, such as `not_ready`, or comes from a later release.
  const isTransient = status >= 500 || fieldsOf(body)['retryable'] === true;
  return new SeaworthyError(isTransient ? 'unavailable' : 'invalid_request', `${endpoint}: ${error}`);
}

/**
 * Whether an error response guarantees that nothing was done: it is a client error, or marked as
 * retryable.
 */
export function isDefinite({ status, body }: JsonAnswer): boolean {
  return status < 500 || fieldsOf(body)['retryable'] === true;
}

function fieldsOf(body: unknown): Record<string, unknown> {
  return (typeof body === 'object' && body !== null ? body : {}) as Record<string, unknown>;
}
