import { forCaller } from '../errors.ts';
import type { OptionsCheck } from '../system/check-options.ts';
import type { Call } from './call.ts';

/** The default for a call's options, which needs no check. */
export const NO_OPTIONS = {};

/** A call with a typed result. */
export type CallFor<Result> = Call & { readonly promise: Promise<Result> };

/**
 * Returns the call's promise, or a rejection if starting it throws. Unlike an async function, it
 * allocates no second promise.
 */
export function promised<Result>(begin: () => CallFor<Result>, key?: string | Uint8Array): Promise<Result> {
  try {
    const call = begin();
    call.key = key;
    return call.promise;
  } catch (error) {
    return rejected(forCaller(error, key));
  }
}

/**
 * The rejection for invalid options, or null. The calls on one key are not async functions, which would cost a second
 * promise, but they too must reject instead of throwing.
 */
export function refusalOf(
  check: OptionsCheck,
  method: string,
  options: object,
  key: string | Uint8Array,
): Promise<never> | null {
  try {
    if (options !== NO_OPTIONS) check(method, options);
    return null;
  } catch (error) {
    return rejected(forCaller(error, key));
  }
}

async function rejected(error: unknown): Promise<never> {
  throw error;
}
