import type { Configuration } from '@seaworthy/core';
import { decides } from '@seaworthy/core/internal/testing';

type Halves = Pick<Configuration, 'voters' | 'outgoing'>;

/**
 * Finds a quorum of `one` and a quorum of `other` that have no node in common. Returns null if there is no such pair.
 * It tries every way of splitting the nodes, which is cheap because there are few nodes.
 */
export function disjointMajorities(one: Halves, other: Halves): [string, string] | null {
  const nodes = [...new Set([...one.voters, ...one.outgoing, ...other.voters, ...other.outgoing])];
  for (let chosen = 0; chosen < 2 ** nodes.length; chosen++) {
    const inside = new Set<string>(nodes.filter((_, position) => (chosen >> position) & 1));
    const outside = new Set<string>(nodes.filter((node) => !inside.has(node)));
    if (decides(one, (node) => inside.has(node)) && decides(other, (node) => outside.has(node)))
      return [[...inside].join(' '), [...outside].join(' ')];
  }
  return null;
}
