import type { Int } from '../grpc/proto-writer.ts';

/** The nearest number that the store can hold. Clients of etcd send any 64 bits, such as the highest as a limit that means none. */
export function nearestWhole(value: Int): number {
  return Math.min(Math.max(0, Number(value)), Number.MAX_SAFE_INTEGER - 1);
}
