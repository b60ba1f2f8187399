// An application is a set of services that depend on each other. A history lists them in one note, before the first
// fault.

/** The nodes of one role. Roles whose nodes share a leader are one service. */
export interface Service {
  readonly name: string;
  readonly nodes: readonly string[];
  readonly hasClients: boolean;
  /** Set if the system's leader is one of its nodes. */
  readonly hasLeader?: boolean;
  /** Set if its nodes had exchanged data before the first fault. */
  readonly hasPeerTraffic?: boolean;
  /** Set if the user has fixed its address. */
  readonly keepsAddress?: boolean;
  /** Set if it is known to have no volume of its own. */
  readonly isStateless?: boolean;
  /** Set if it is known to be a reverse proxy. */
  readonly isProxy?: boolean;
}

/** The service `from` needs the service `to`. */
export interface Dependency {
  readonly from: string;
  readonly to: string;
  /**
   * `isDeclared`: the user has declared the dependency. `isSeen`: the two services had exchanged data before the first
   * fault.
   */
  readonly isDeclared: boolean;
  readonly isSeen: boolean;
}

export interface Application {
  readonly services: readonly Service[];
  readonly dependencies: readonly Dependency[];
}

export function isReplicated({ nodes }: Service): boolean {
  return nodes.length > 1;
}

export function serviceOf({ services }: Application, node: string): Service | undefined {
  return services.find(({ nodes }) => nodes.includes(node));
}

/** The services that need this one. */
export function dependentsOf({ services, dependencies }: Application, { name }: Service): Service[] {
  return services.filter((other) => dependencies.some(({ from, to }) => from === other.name && to === name));
}

/** Whether others need the service, and it needs none itself, as with a database. */
export function isBackend(application: Application, service: Service): boolean {
  const needsOthers = application.dependencies.some(({ from }) => from === service.name);
  return !needsOthers && dependentsOf(application, service).length > 0;
}

/**
 * Whether a service holds no data and is needed only by proxies. A backend or a cluster is assumed to hold data even
 * without a volume, since it can keep data inside its container.
 */
export function isBehindProxy(application: Application, service: Service): boolean {
  const dependents = dependentsOf(application, service);
  const holdsData =
    service.isStateless !== true || isBackend(application, service) || isCluster(application, service);
  return !holdsData && dependents.length > 0 && dependents.every(({ isProxy }) => isProxy);
}

/**
 * Whether the replicas of a service store data jointly. Replicas of an API or a worker do not: they only share their
 * dependencies.
 */
export function isCluster(application: Application, service: Service): boolean {
  const { hasLeader = false, hasPeerTraffic = false } = service;
  const needsOthers = application.dependencies.some(({ from }) => from === service.name);
  return isReplicated(service) && (hasLeader || hasPeerTraffic || !needsOthers);
}

/** Such as `api needs db, queue; worker needs db (inferred from traffic)`. */
export function describeApplication(application: Application): string {
  const parts = application.services.flatMap((service) => {
    const needed = application.dependencies
      .filter(({ from }) => from === service.name)
      .map(({ to, isDeclared }) => (isDeclared ? to : `${to} (inferred from traffic)`));
    if (needed.length > 0) return `${service.name} needs ${needed.join(', ')}`;
    return isBackend(application, service) ? [] : `${service.name} needs no other service`;
  });
  return parts.join('; ');
}
