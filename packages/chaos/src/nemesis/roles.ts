import { askStatus } from '../environment/ask-status.ts';
import type { Environment } from '../environment/environment.ts';
import type { Target } from './schedule.ts';

const RESPONSE_TIMEOUT_MS = 400;

/**
 * Queries the status of all nodes at once; returns the leader of the highest term and the nodes that
 * responded.
 */
export async function findRoles(environment: Pick<Environment, 'nodes' | 'system' | 'listens'>): Promise<{
  leader: string | undefined;
  /** All nodes that claim to be leader. */
  leaders: readonly string[];
  /** The leaders that other nodes name, in a system with terms. */
  followed: readonly string[];
  answering: readonly string[];
}> {
  const statuses = await Promise.all(
    environment.nodes.map(async (node) => {
      const status = askStatus(environment, node, AbortSignal.timeout(RESPONSE_TIMEOUT_MS));
      return { id: node.id, status: await status.catch(() => undefined) };
    }),
  );
  let leader: { id: string; term: number } | undefined;
  for (const { id, status } of statuses) {
    if (status?.role === 'leader' && status.term > (leader?.term ?? -1)) leader = { id, term: status.term };
  }
  return {
    leader: leader?.id,
    leaders: statuses.filter(({ status }) => status?.role === 'leader').map(({ id }) => id),
    followed: statuses.flatMap(({ id, status }) =>
      status?.leader !== undefined && status.leader !== id && status.term > 0 ? [status.leader] : [],
    ),
    answering: statuses.filter(({ status }) => status !== undefined).map(({ id }) => id),
  };
}

export interface Chosen {
  readonly node: string;
  /** Why the node is not the preferred one, if so. */
  readonly instead?: string;
}

/** The node that a target means now. */
export function chooseNode(
  target: Target,
  nodes: readonly string[],
  roles: { readonly leader: string | undefined; readonly answering: readonly string[] },
): Chosen {
  const { leader, answering } = roles;
  if (target.prefer === 'leader' && leader !== undefined) return { node: leader };
  const alive = nodes.filter((node) => answering.includes(node));
  const others = target.prefer === 'follower' ? alive.filter((node) => node !== leader) : alive;
  const candidates = [others, alive, nodes].find((some) => some.length > 0) ?? nodes;
  const node = candidates[Math.floor(target.draw * candidates.length)];
  if (node === undefined) throw new RangeError('expected a cluster of at least one node, found none');
  return target.prefer === 'leader' ? { node, instead: 'nobody led' } : { node };
}
