import { invalidArgument } from '../errors.ts';
import type { Backend } from '../keys/backend.ts';
import type { LeaseOptions } from '../keys/lease.ts';
import { checkLease } from '../keys/validate.ts';
import { CALL_OPTIONS, warnOfUnknownOptions } from '../system/unknown-options.ts';

const LEASE_OPTIONS = [...CALL_OPTIONS, 'ttlMs'];

/** Validates and returns the options of a lease. Unknown options are dropped with a warning. */
export function leaseOptionsOf(backend: Backend, method: string, options: LeaseOptions): LeaseOptions {
  warnOfUnknownOptions(backend, method, options, LEASE_OPTIONS);
  const { ttlMs, timeoutMs, signal } = options;
  checkLease({ ttlMs, timeoutMs, signal });
  return { ttlMs, timeoutMs, signal };
}

export function checkName(name: unknown, of: string): void {
  if (typeof name !== 'string' || name === '')
    throw invalidArgument(`expected the name of ${of} to be a string that is not empty`);
}
