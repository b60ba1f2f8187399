import { encodeLeaseId, isLeaseId, numberOfLease } from '../../../api/etcd/lease-ids.ts';
import type { CapturedLease } from '../../../machine/snapshot/write-snapshot.ts';
import { MAX_LEASES } from '../../../machine/transactions/limits.ts';
import type { BoltFile } from './bolt-file.ts';
import { damaged } from './etcd-snapshot-error.ts';
import type { Findings } from './findings.ts';
import { decodeRecord, storedLease } from './records.ts';

/** The longest TTL that etcd grants. */
const MAX_SECONDS = 9_000_000_000;

/**
 * Reads the leases, in the order of their numbers. Each lease gets its full TTL, counted from the first start, even if
 * etcd has recorded a shorter remaining time. The holder may have renewed the lease since the snapshot, and would rely
 * on that renewal.
 */
export function readLeases(
  database: BoltFile,
  isInherited: boolean,
  findings: Findings,
): readonly CapturedLease[] {
  const leases = new Map<number, CapturedLease>();
  for (const { key, value } of database.descending('lease')) {
    const { id, seconds } = decodeRecord(storedLease, value, 'a lease');
    const hasId = isLeaseId(id) && key.length === 8 && key.readBigInt64BE() === BigInt(id);
    if (!hasId || seconds < 1 || seconds > MAX_SECONDS)
      throw damaged(`the lease ${id.toString(16)} is not valid`);
    const number = numberOfLease(id);
    if (leases.has(number))
      findings.refuse('leases whose id has the same hash as the id of another lease', id.toString(16));
    const alias = number === id ? null : encodeLeaseId(id);
    leases.set(number, { id: number, ttlMs: 1_000 * Number(seconds), endsAt: null, alias, isInherited });
  }
  if (leases.size > MAX_LEASES)
    findings.warn(
      `raise --max-transaction-keys to grant leases while there are more than ${MAX_LEASES}`,
      String(leases.size),
    );
  return [...leases.values()].sort((a, b) => a.id - b.id);
}
