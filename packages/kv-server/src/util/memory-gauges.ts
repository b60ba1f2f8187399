import { getHeapStatistics } from 'node:v8';

import { processCgroups, type CgroupUse } from './memory-limit.ts';
import { residentBytes, usedBytes } from './used-bytes.ts';

export interface MemoryReading extends CgroupUse {
  readonly residentBytes: number;
  /** How full V8's heap is. The heap has its own limit, which is about half of a container's memory limit. */
  readonly heapShare: number;
}

/** The interface through which a node measures its memory. */
export interface MemoryGauges {
  read(): MemoryReading;
  /** See {@link usedBytes}. */
  used(): number;
}

export const PROCESS_GAUGES: MemoryGauges = {
  read: () => {
    const { used_heap_size: used, total_available_size: available } = getHeapStatistics();
    const cgroups = processCgroups().readUse();
    return { ...cgroups, residentBytes: residentBytes(), heapShare: used / (used + available) };
  },
  used: usedBytes,
};
