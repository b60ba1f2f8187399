import { FIRST_LONG_LEASE } from '@seaworthy/client/wire';

import type { Int } from '../grpc/proto-writer.ts';

const LEAST_ALIAS = BigInt(Number.MAX_SAFE_INTEGER) + 1n;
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
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(id);
  return bytes;
}

export function decodeLeaseId({ buffer, byteOffset, byteLength }: Uint8Array): bigint {
  return Buffer.from(buffer, byteOffset, byteLength).readBigUInt64BE();
}
