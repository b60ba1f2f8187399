import { hasStatus } from '../../environment/ask-status.ts';
import type { Environment, LinkTraffic, NodeAddress } from '../../environment/environment.ts';
import { keyOf } from '../../environment/link-key.ts';
import { isReplicated, type Application, type Dependency, type Service } from '../../history/application.ts';

type Shape = Pick<Environment, 'nodes' | 'system' | 'fixedAddresses'>;

/**
 * Returns the services of an application, or undefined if the system is a cluster. A system is a cluster in three
 * cases: its nodes have a single role; all roles accept clients; or it has a leader and every role has replicas, as
 * with Redis and its sentinels.
 */
export function servicesOf({ nodes, system, fixedAddresses = [] }: Shape): Service[] | undefined {
  const roles = [...new Set(nodes.flatMap(({ role }) => role ?? []))];
  if (roles.length < 2) return undefined;
  const hasLeader = system.leadership !== 'none';
  const leading = roles.filter((role) =>
    nodes.some((node) => hasLeader && node.role === role && hasStatus(system, node)),
  );
  const groups = [leading, ...roles.filter((role) => !leading.includes(role)).map((role) => [role])];
  const services = groups
    .filter(({ length }) => length > 0)
    .map((group): Service => {
      const own = nodes.filter(({ role = '' }) => group.includes(role));
      return {
        name: group.join('+'),
        nodes: own.map(({ id }) => id),
        hasClients: own.some(({ hasClients = true }) => hasClients),
        ...(group === leading && { hasLeader: true }),
        ...(own.some(({ id }) => fixedAddresses.includes(id)) && { keepsAddress: true }),
        ...(own.every(({ isStateless }) => isStateless) && { isStateless: true }),
        ...(own.every(({ isProxy }) => isProxy) && { isProxy: true }),
      };
    });
  const isCluster =
    services.length < 2 ||
    services.every(({ hasClients }) => hasClients) ||
    (hasLeader && (leading.length === 0 || services.every(isReplicated)));
  return isCluster ? undefined : services;
}

/** Finds the services and their dependencies, as far as these are declared or the traffic has shown them so far. */
export async function findApplication(environment: Environment): Promise<Application | undefined> {
  const services = servicesOf(environment);
  if (services === undefined) return undefined;
  const traffic: ReadonlyMap<string, LinkTraffic> | undefined = await environment
    .witness?.()
    .catch(() => undefined);
  const nodesOf = ({ nodes }: Service): NodeAddress[] =>
    environment.nodes.filter(({ id }) => nodes.includes(id));
  const declares = (from: Service, to: Service): boolean =>
    nodesOf(from).some(({ dependsOn = [] }) => dependsOn.some((node) => to.nodes.includes(node)));
  const sends = (a: Service, b: Service): boolean =>
    a.nodes.some((from) => b.nodes.some((to) => (traffic?.get(keyOf({ from, to }))?.arrived ?? 0) > 0));
  const callers = (await environment.linkRules?.callers?.().catch(() => undefined)) ?? [];
  const calls = (a: Service, b: Service): boolean =>
    declares(a, b) || callers.some(({ from, to }) => a.nodes.includes(from) && b.nodes.includes(to));
  // If no open connection shows who calls whom, assume that requests go from workers (which have no port) to the
  // services that take clients, and from both to the remaining services.
  const depthOf = (service: Service): number => {
    if (nodesOf(service).every(({ ports }) => ports !== undefined && Object.keys(ports).length === 0))
      return 0;
    return service.hasClients ? 1 : 2;
  };
  const dependencies = services.flatMap((from) =>
    services.flatMap((to): Dependency[] => {
      if (from === to) return [];
      const [isDeclared, isSeen] = [declares(from, to), sends(from, to) || sends(to, from)];
      const isCaller = calls(from, to) || (!calls(to, from) && depthOf(from) <= depthOf(to));
      return isDeclared || (isSeen && isCaller) ? [{ from: from.name, to: to.name, isDeclared, isSeen }] : [];
    }),
  );
  return {
    services: services.map((service) =>
      sends(service, service) ? { ...service, hasPeerTraffic: true } : service,
    ),
    dependencies,
  };
}
