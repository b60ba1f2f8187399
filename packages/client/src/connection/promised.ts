import { forCaller } from '../errors.ts';
import type { Call } from './call.ts';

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

export async function rejected(error: unknown): Promise<never> {
  throw error;
}
