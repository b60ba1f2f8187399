import { getHeapSpaceStatistics } from 'node:v8';

/**
 * The memory of the objects and buffers of this process, those that wait to be collected among them. The youngest objects do not
 * count: they come and go by the megabyte even where there is little to do.
 */
export function usedBytes(): number {
  const { heapUsed, external } = process.memoryUsage();
  const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  return heapUsed - (young?.space_used_size ?? 0) + external;
}
