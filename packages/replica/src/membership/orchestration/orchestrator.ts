import { isNamed, nameOf } from '../member-id.ts';

/** The system that starts and stops the nodes, such as a StatefulSet of Kubernetes. */
export interface Orchestrator {
  /**
   * Whether the orchestrator manages the node with this name. Scaling down never removes a member that the orchestrator
   * does not manage.
   */
  readonly manages: (name: string) => boolean;
  /** The names of the nodes that it wants to run now. Rejects if that cannot be found out. */
  readonly wanted: () => Promise<readonly string[]>;
}

/**
 * Returns the members whose nodes were scaled away. If the orchestrator wants no nodes at all, it has merely stopped
 * the cluster, and no member counts as scaled away.
 */
export function surplusOf<Id extends string>(
  members: readonly Id[],
  wanted: readonly string[],
  { manages }: Pick<Orchestrator, 'manages'>,
): readonly Id[] {
  if (wanted.length === 0) return [];
  return members.filter((id) => manages(nameOf(id)) && !wanted.some((name) => isNamed(id, name)));
}

/**
 * Why the empty nodes that were `found` must not form a cluster yet, or null if they may. They must wait for every
 * wanted node, because a missing one may have data.
 */
export async function whoIsMissing(
  wanted: Orchestrator['wanted'],
  found: readonly string[],
): Promise<string | null> {
  try {
    const names = await wanted();
    const missing = names.filter((name) => !found.includes(name));
    if (names.length > 0 && missing.length === 0) return null;
    return `waits for all ${names.length} nodes to start the cluster; not found: ${missing.join(', ')}`;
  } catch (error) {
    return `waits to learn how many nodes start the cluster: ${(error as Error).message}`;
  }
}
