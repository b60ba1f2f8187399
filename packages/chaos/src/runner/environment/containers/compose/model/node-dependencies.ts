import { dependenciesOf, type ComposeModel } from './compose-model.ts';

/** The state that a dependency must reach before the node that needs it can start. */
export type Condition = 'started' | 'healthy';

/**
 * The nodes that `node` needs through `depends_on` or `links`, directly or through services that are not nodes. Each
 * has the condition declared by the last service on the path to it.
 */
export function nodeDependencies(
  { services }: ComposeModel,
  node: string,
  nodes: readonly string[],
): Map<string, Condition> {
  const needed = new Map<string, Condition>();
  const dependents = new Set([node]);
  // Iterating a set also visits what is added meanwhile.
  for (const dependent of dependents) {
    const linked = (services[dependent]?.links ?? []).map((link) => link.replace(/:.*/, ''));
    const direct = { ...dependenciesOf({ depends_on: linked }), ...dependenciesOf(services[dependent]) };
    for (const [other, { condition }] of Object.entries(direct)) {
      if (!nodes.includes(other)) dependents.add(other);
      else if (other !== node && needed.get(other) !== 'healthy')
        needed.set(other, condition === 'service_healthy' ? 'healthy' : 'started');
    }
  }
  return needed;
}
