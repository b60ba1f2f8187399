import { NONE } from './clusters.ts';
import type { CellOperation, Clusters } from './clusters.ts';
import type { Zones } from './zones.ts';
import type { Slab } from '../slab.ts';

/** Chains of clusters that must directly follow one another. Each chain is treated as one zone. */
export interface Chains extends Zones {
  /** The first cluster of each chain. */
  readonly heads: Int32Array;
  /** For each chain, the cluster with the earliest return and the cluster with the latest call. */
  readonly firstReturning: Int32Array;
  readonly lastCalled: Int32Array;
}

/**
 * Builds the chains of linked clusters. Within a chain, no operation of a later cluster may return before an operation
 * of an earlier cluster is called.
 */
export function buildChains(
  clusters: Clusters,
  slab: Slab,
): { chains: Chains } | { witness: CellOperation[] } {
  const { count, firstReturn, lastCall, next, isLive } = clusters;
  const heads = findHeads(clusters, slab);
  const chains: Chains = {
    heads,
    firstReturn: slab.doubles(heads.length),
    lastCall: slab.doubles(heads.length),
    firstReturning: slab.ints(heads.length),
    lastCalled: slab.ints(heads.length),
  };
  const inChain = slab.flags(count);
  for (let chain = 0; chain < heads.length; chain++) {
    let first = heads[chain]!;
    let last = first;
    for (let cluster = first; cluster !== NONE; cluster = next[cluster]!) {
      inChain[cluster] = 1;
      if (firstReturn[cluster]! < lastCall[last]! && cluster !== last) {
        return { witness: clusters.witness(cluster, last) };
      }
      if (firstReturn[cluster]! < firstReturn[first]!) first = cluster;
      if (lastCall[cluster]! > lastCall[last]!) last = cluster;
    }
    chains.firstReturn[chain] = firstReturn[first]!;
    chains.lastCall[chain] = lastCall[last]!;
    chains.firstReturning[chain] = first;
    chains.lastCalled[chain] = last;
  }
  const left = inChain.findIndex((known, cluster) => known === 0 && isLive[cluster] === 1);
  return left < 0 ? { chains } : { witness: cycle(clusters, left) };
}

/** The number of slab words that the chains of up to `clusters` clusters need. */
export function chainsWordsFor(clusters: number): number {
  return Math.ceil(clusters * 7.25) + 2;
}

function findHeads({ count, isLive, previous }: Clusters, slab: Slab): Int32Array {
  const heads = slab.ints(count);
  let length = 0;
  for (let cluster = 0; cluster < count; cluster++) {
    if (isLive[cluster] === 1 && previous[cluster] === NONE) heads[length++] = cluster;
  }
  return heads.subarray(0, length);
}

/**
 * Finds a cycle of compare-and-sets in which each expects the value that the next one writes. A live cluster whose
 * chain has no head is part of such a cycle.
 */
function cycle(clusters: Clusters, start: number): CellOperation[] {
  const positions: number[] = [];
  let cluster = start;
  do {
    positions.push(...clusters.evidence(cluster));
    cluster = clusters.next[cluster]!;
  } while (cluster !== start);
  return clusters.find(positions);
}
