import { DEFAULT_LIMITS } from '@seaworthy/client/wire';

import type { KeyValueStore } from '../../../machine/keys/key-value-store.ts';
import { keyOverhead, LEASE_OVERHEAD_BYTES } from '../../../machine/keys/overhead.ts';
import type { CapturedLease } from '../../../machine/snapshot/write-snapshot.ts';
import { quoted, type Findings } from './findings.ts';

export interface KeyTotals {
  readonly leasedKeys: number;
  /** The bytes that the keys and leases count against the default quota. */
  readonly quotaBytes: number;
}

/** Compares the current keys with a server's limits, and counts them. Yields after each key. */
export function* checkKeys(
  store: KeyValueStore,
  leases: readonly CapturedLease[],
  findings: Findings,
): Generator<void, KeyTotals, undefined> {
  const { keyBytes, valueBytes } = DEFAULT_LIMITS;
  let leasedKeys = 0;
  let quotaBytes = store.liveBytes + leases.length * LEASE_OVERHEAD_BYTES;
  for (const number of store.keys.numbers()) {
    yield;
    const { key, value, version, lease } = store.itemAt(store.keys.locationOf(number));
    if (version === 0) continue;
    quotaBytes += keyOverhead(key.length, lease);
    if (key.length > keyBytes)
      findings.warn(`raise --max-key-bytes to use these keys of more than ${keyBytes} bytes`, quoted(key));
    if (value.length > valueBytes)
      findings.warn(
        `raise --max-value-bytes to write these values of more than ${valueBytes} bytes again`,
        `${quoted(key)} (${value.length})`,
      );
    if (lease !== 0) leasedKeys++;
  }
  return { leasedKeys, quotaBytes };
}
