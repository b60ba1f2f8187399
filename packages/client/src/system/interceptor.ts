import { invalidArgument } from '../errors.ts';

/** A call of the client, as its interceptors see it. */
export interface ClientCall {
  /** The method, such as `put`, `transaction`, `election.campaign` or `members.add`. */
  readonly name: string;
  /** The keys as text, with the prefix of their scope. A range is named by its prefix or its first key. */
  readonly keys: readonly string[];
  /** Makes the call fail with the code `refused` and this message, and throws that error. Call it before `next`. */
  readonly refuse: (message: string) => never;
}

/**
 * Wraps a call of the client with all its retries. `next` runs the remaining interceptors and the call, and returns
 * the call's result or error. Whatever the interceptor does after `next` neither replaces nor delays that result.
 */
export type ClientInterceptor = (call: ClientCall, next: () => Promise<unknown>) => unknown;

/** Returns a copy of the option. Throws `invalid_argument` unless it is an array of functions. */
export function checkInterceptors(given: unknown = []): readonly ClientInterceptor[] {
  const copy: unknown[] | null = Array.isArray(given) ? [...(given as unknown[])] : null;
  if (copy?.every((each) => typeof each === 'function') !== true)
    throw invalidArgument('expected interceptors to be an array of functions (call, next) => …');
  return copy as ClientInterceptor[];
}
