import type { NodeAddress } from '../../environment/environment.ts';
import type { ConnectionPool } from './connection-pool.ts';

/** The number of processes that compare the final reads on each node. */
const READERS_PER_NODE = 4;

/**
 * Adds reader processes to a pool that has `processes` others, and returns the readers of each node. Their numbers map
 * to nodes in the same way as those of the other processes. They connect on first use.
 */
export function addReaders(
  pool: ConnectionPool,
  processes: number,
  nodes: readonly NodeAddress[],
): Map<string, number[]> {
  const first = Math.ceil(processes / nodes.length) * nodes.length;
  const readersOf = (at: number): number[] =>
    Array.from({ length: READERS_PER_NODE }, (_, lane) => first + lane * nodes.length + at);
  for (const at of nodes.keys())
    for (const process of readersOf(at)) pool.addReader(process, [...nodes.slice(at), ...nodes.slice(0, at)]);
  return new Map(nodes.map(({ id }, at) => [id, readersOf(at)]));
}
