import type { Int } from '../grpc/proto-writer.ts';

/**
 * Clamps a number to the store's range. etcd's clients may send any 64-bit value, such as the maximum to mean
 * "no limit".
 */
export function nearestWhole(value: Int): number {
  return Math.min(Math.max(0, Number(value)), Number.MAX_SAFE_INTEGER - 1);
}
