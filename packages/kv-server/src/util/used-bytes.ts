import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';

/**
 * The memory of this process's objects and buffers, including uncollected garbage. The young generation is
 * left out: it fluctuates by megabytes even when the process is idle.
 */
export function usedBytes(): number {
  // `process.memoryUsage` has the same figures, but also reads /proc.
  const { used_heap_size: heapUsed, external_memory: external } = getHeapStatistics();
  const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  return heapUsed - (young?.space_used_size ?? 0) + external;
}

export function residentBytes(): number {
  return process.memoryUsage.rss();
}
