import { FIRST_LONG_LEASE } from './limits.ts';

/**
 * @internal Maps a valid etcd lease id to this store's lease number. Ids that are negative or not
 * safe integers are hashed. All servers must agree, so the mapping must never change. Two random long ids
 * collide less often than once in 10^15.
 *
 * @internal
 */
export function numberOfLease(id: number | bigint): number {
  if (typeof id === 'number' && id >= 0) return id;
  // The SplitMix64 finalizer: similar ids, such as those that one etcd generates, map to very different
  // numbers.
  let mixed = BigInt.asUintN(64, BigInt(id));
  mixed = BigInt.asUintN(64, (mixed ^ (mixed >> 30n)) * 0xbf58_476d_1ce4_e5b9n);
  mixed = BigInt.asUintN(64, (mixed ^ (mixed >> 27n)) * 0x94d0_49bb_1331_11ebn);
  mixed ^= mixed >> 31n;
  return FIRST_LONG_LEASE + Number(mixed >> 12n);
}

/**
 * @internal Whether a key holds a lock or waits for it, judging by its suffix after the lock's name. The
 * suffix is the id of its lease: this client writes 14 hexadecimal digits, etcd's Go library and
 * Lock service write no leading zeros, and the elections of npm's `etcd3` write decimal.
 *
 * @internal
 */
export function isInQueue(suffix: string, lease: number): boolean {
  if (lease === 0) return false;
  const hex = lease.toString(16);
  if (suffix === hex.padStart(14, '0') || suffix === hex || suffix === String(lease)) return true;
  if (lease < FIRST_LONG_LEASE || !/^-?[0-9a-f]{1,19}$/.test(suffix)) return false;
  const [sign, digits] = suffix.startsWith('-') ? [-1n, suffix.slice(1)] : [1n, suffix];
  const readings = /^\d+$/.test(digits) ? [`0x${digits}`, digits] : [`0x${digits}`];
  return readings.some((id) => numberOfLease(sign * BigInt(id)) === lease);
}
