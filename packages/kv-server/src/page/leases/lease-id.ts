import { isLeaseId, numberOfLease } from '../../api/etcd/lease-ids.ts';

/**
 * Converts a 64-bit lease id of etcd's API to the store's own lease number. Returns null if no lease can have that id.
 */
export function numberOfId(id: bigint): number | null {
  const exact = Number.isSafeInteger(Number(id)) ? Number(id) : id;
  return isLeaseId(exact) ? numberOfLease(exact) : null;
}

/**
 * The leases that the user's input may refer to, the likeliest first. An id may be decimal, or hexadecimal as `etcdctl`
 * prints it.
 */
export function leasesMeantBy(given: string): readonly number[] {
  const text = given.trim().toLowerCase();
  const isDecimal = /^-?[1-9]\d{0,18}$/.test(text);
  const hex = /^(?:0x)?([\da-f]{1,16})$/.exec(text)?.[1];
  const ids = isDecimal ? [BigInt(text)] : [];
  if (hex !== undefined && (!isDecimal || hex.length === 16)) ids.push(BigInt(`0x${hex}`));
  return ids.flatMap((id) => numberOfId(id) ?? []);
}

/** An id as `etcdctl` prints it. */
export function etcdctlId(id: bigint): string {
  return id < 0n ? id.toString(16) : id.toString(16).padStart(16, '0');
}
