import { FIRST_LONG_LEASE, isInQueue, numberOfLease } from '@seaworthy/client/wire';

import type { Int } from '../grpc/proto-writer.ts';

export { isInQueue, numberOfLease };

const LEAST_ALIAS = BigInt(Number.MAX_SAFE_INTEGER) + 1n;
const ALIAS_BYTES = 8;
const END_OF_ALIASES = 2n ** 63n;

/** Whether `id` is a valid etcd lease id: a signed integer of 64 bits, but not 0. */
export function isLeaseId(id: Int): boolean {
  if (typeof id === 'number') return id !== 0;
  return (id >= LEAST_ALIAS && id < END_OF_ALIASES) || (id < 0 && id >= -END_OF_ALIASES);
}

/**
 * Whether a lease number may be the hash of a long id. A long id is an etcd lease id that is negative or too large to
 * be a lease number.
 */
export function mayBeLong(lease: number): boolean {
  return lease >= FIRST_LONG_LEASE;
}

/** Encodes a hashed id as the alias that the store keeps with the lease. */
export function encodeLeaseId(id: Int): Uint8Array {
  const bytes = Buffer.alloc(ALIAS_BYTES);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(id)));
  return bytes;
}

/**
 * The id by which etcd's clients know a lease. Native clients can give a lease any alias, so the alias is used only
 * if it is a long id that hashes to this lease's number.
 */
export function decodeLeaseId(lease: number, alias: Uint8Array | null): Int {
  if (alias?.length !== ALIAS_BYTES) return lease;
  const id = Buffer.from(alias.buffer, alias.byteOffset, ALIAS_BYTES).readBigInt64BE();
  return isLeaseId(id) && numberOfLease(id) === lease ? id : lease;
}
