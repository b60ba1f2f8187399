import { FIRST_LONG_LEASE } from '@seaworthy/client/wire';

import type { Int } from '../grpc/proto-writer.ts';

const LEAST_ALIAS = BigInt(Number.MAX_SAFE_INTEGER) + 1n;
const ALIAS_BYTES = 8;
const END_OF_ALIASES = 2n ** 63n;

/** Whether etcd's clients may give a lease this number: it has 63 bits. */
export function isLeaseId(id: Int): boolean {
  return typeof id === 'number' ? id > 0 : id >= LEAST_ALIAS && id < END_OF_ALIASES;
}

/**
 * The number that this store gives the lease `id` of etcd's clients, which {@link isLeaseId}. All servers must find the same one, so this
 * never changes. Two long ids of chance meet in it less often than once in 10^15.
 */
export function numberOfLease(id: Int): number {
  if (typeof id === 'number') return id;
  // The last steps of SplitMix64: ids that differ little, as those of one etcd do, come to very different numbers.
  let mixed = id;
  mixed = BigInt.asUintN(64, (mixed ^ (mixed >> 30n)) * 0xbf58_476d_1ce4_e5b9n);
  mixed = BigInt.asUintN(64, (mixed ^ (mixed >> 27n)) * 0x94d0_49bb_1331_11ebn);
  mixed ^= mixed >> 31n;
  return FIRST_LONG_LEASE + Number(mixed >> 12n);
}

/** Whether a number may stand for a longer one. */
export function mayBeLong(lease: number): boolean {
  return lease >= FIRST_LONG_LEASE;
}

/** A long id as the store keeps it with its lease. */
export function encodeLeaseId(id: bigint): Uint8Array {
  const bytes = Buffer.alloc(ALIAS_BYTES);
  bytes.writeBigUInt64BE(id);
  return bytes;
}

/**
 * The id that etcd's clients know a lease by. Native clients can give a lease any alias, so the alias counts only if it is a long id
 * that leads back to this lease.
 */
export function decodeLeaseId(lease: number, alias: Uint8Array | null): Int {
  if (alias?.length !== ALIAS_BYTES) return lease;
  const id = Buffer.from(alias.buffer, alias.byteOffset, ALIAS_BYTES).readBigUInt64BE();
  return isLeaseId(id) && numberOfLease(id) === lease ? id : lease;
}
