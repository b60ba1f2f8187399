import { RaftError } from '@seaworthy/core';

import type { CommandPart } from '../../machine/access/command-parts.ts';
import type { Caller } from '../auth/caller.ts';

/** One operation of a request. It has the same form in every API, and within a transaction. */
export interface ServerOperation {
  /**
   * Only `put`, `append` and `increment` change a value. `compare` is a condition, and `touch` is a put that keeps the
   * key's value. `grant`, `renew`, `revoke`, `lease` and `leases` concern leases.
   */
  readonly name: CommandPart['name'];
  /** The key, or the first key of a range, as text. Bytes that are not UTF-8 appear as U+FFFD. */
  readonly key?: string;
  /** For a range, the first key after the range, or an empty string if the range has no end. */
  readonly end?: string;
  /** A new copy of the bytes of `key`. */
  readonly keyBytes?: Uint8Array;
  /** A new copy of the bytes of `end`. */
  readonly endBytes?: Uint8Array;
  /** For `put` and `append`, a new copy of the bytes to write. */
  readonly value?: Uint8Array;
  /** For `increment`, the number to add. */
  readonly by?: number;
  /** The lease that the operation names, if any. */
  readonly lease?: number;
  /** For `grant`, the lease's time to live. */
  readonly ttlMs?: number;
  /** For `compact`, the first revision to keep. */
  readonly revision?: number;
}

/** A request, as it is shown to the interceptors on the node that receives it. */
export interface ServerCall {
  /**
   * The name of the request's action if it has exactly one and no condition, and otherwise `transaction`. An
   * administrative request has the same name as in the audit log, such as `set-user` or `member-remove`.
   */
  readonly name: string;
  /** The keys of the operations. */
  readonly keys: readonly string[];
  /**
   * All operations that the request may carry out. For a transaction, these are its conditions and the operations of
   * both branches, at any depth. A write whose answer reveals a stored value is followed by a `get`. The keys of a lease
   * that is revoked or listed appear at the end, each as a `delete` or a `get`.
   */
  readonly operations: readonly ServerOperation[];
  /** For an administrative request, the user, role, token, member or alarm that it concerns, if any. */
  readonly subject?: string;
  readonly caller: {
    /** The authenticated user; null while access control is off. */
    readonly user: string | null;
    /** Address and port. */
    readonly from: string;
    /** The API that received the request. */
    readonly api: Caller['door'];
  };
  /** Answers the request with the code `refused` and this message, and throws. Call it before `next`. */
  readonly refuse: (message: string) => never;
}

/**
 * Wraps a request after authentication and before anything is proposed. `next` runs the remaining interceptors and then
 * the request. It resolves with the store's revision, or with 0 for an administrative request and for the start of a
 * watch. `succeeded` is false if the request's conditions did not hold. If the request fails, `next` rejects with an
 * error that has a `code`. Whatever the interceptor does after `next` does not change the answer.
 */
export type ServerInterceptor = (
  call: ServerCall,
  next: () => Promise<{ readonly revision: number; readonly succeeded: boolean }>,
) => unknown;

/** Returns a copy of the option. Throws `invalid_argument` unless it is an array of functions. */
export function checkInterceptors(given: unknown = []): readonly ServerInterceptor[] {
  const copy: unknown[] | null = Array.isArray(given) ? [...(given as unknown[])] : null;
  if (copy?.every((each) => typeof each === 'function') !== true)
    throw new RaftError(
      'invalid_argument',
      'expected interceptors to be an array of functions (call, next) => …',
    );
  return copy as ServerInterceptor[];
}
