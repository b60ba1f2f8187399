import type { Route } from '../../../environment.ts';
import type { ComposeProject } from '../compose-project.ts';
import { portName, readMappings } from '../model/service-ports.ts';
import type { PublishedPort } from './choose-ports.ts';
import { namesByAddress } from './service-names.ts';

const HOST = { address: '127.0.0.1', names: ['localhost', 'host.docker.internal'] };

/**
 * The routes for everything that a node may advertise: each of its addresses with its ports, and the host ports that
 * the user's file publishes for it.
 */
export function nodeRoutes(
  project: Pick<ComposeProject, 'model' | 'replicaOf' | 'declarationOf'>,
  node: string,
  holder: string,
  ports: readonly PublishedPort[],
): Route[] {
  const routes: Route[] = [...namesByAddress(project.model, node, holder)].flatMap(([address, names]) =>
    ports.map((port) => ({ ...port, node, address, names })),
  );
  const { number, count } = project.replicaOf(node);
  for (const mapping of (project.declarationOf(node).ports ?? []).flatMap(readMappings)) {
    const target = ports.find((port) => portName(port) === portName(mapping));
    if (target === undefined) continue;
    // The ports of a range are assigned to the replicas in turn.
    for (const port of mapping.hostPorts.filter((_, index) => index % count === number - 1))
      routes.push({ ...target, ...HOST, node, port });
  }
  return routes;
}

/**
 * Returns all routes, updated with the `fresh` routes of a node whose addresses have changed. The node's former
 * addresses keep their routes, without names, because the test's clients were given these addresses at the start.
 */
export function replaceRoutes(routes: readonly Route[], node: string, fresh: readonly Route[]): Route[] {
  const isReplaced = (route: Route): boolean => fresh.some(({ address }) => address === route.address);
  const kept = routes.filter(
    (route) => !isReplaced(route) || (route.node !== node && route.address === HOST.address),
  );
  return [...fresh, ...kept.map((route) => (route.node === node ? { ...route, names: [] } : route))];
}
