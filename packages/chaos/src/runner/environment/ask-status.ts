import type { Environment, NodeAddress } from './environment.ts';
import type { NodeStatus, SystemUnderTest } from './system.ts';

/** On a busy machine a healthy node may need this long to answer. */
export const SLOW_STATUS_MS = 2500;

/** The status of a node. Rejects if the node does not answer or, in a system without `status`, does not listen. */
export async function askStatus(
  environment: Pick<Environment, 'system' | 'nodes' | 'listens' | 'relay'>,
  node: NodeAddress,
  signal: AbortSignal,
): Promise<NodeStatus> {
  const { system, nodes } = environment;
  if (hasStatus(system, node)) return await system.status(node.clientUrl, signal, node);
  if ((await environment.listens?.(node.id)) === false) {
    const isPortless = node.ports !== undefined && Object.keys(node.ports).length === 0;
    const hint = node.hasClients === false ? "; if it has none, give its role `ports: 'none'`" : '';
    throw new Error(isPortless ? 'it is not running' : `it is not listening on its first port${hint}`);
  }
  const isPrimary = system.hasStatus === false && system.leadership === 'fixed' && node.id === nodes[0]?.id;
  const seemsToLead = environment.relay?.leadsSince?.(node.id) !== undefined;
  return { node: node.id, role: isPrimary || seemsToLead ? 'leader' : 'member', term: 0 };
}

/** Whether the runner infers the leader from the messages of the nodes. */
export function guessesLeader({ relay }: Pick<Environment, 'relay'>): boolean {
  return relay?.leadsSince !== undefined;
}

/** Whether the system's `status` function can be used for this node. */
export function hasStatus(system: SystemUnderTest, node: NodeAddress | undefined): boolean {
  return system.hasStatus !== false && system.rolesWithoutStatus?.includes(node?.role ?? '') !== true;
}
