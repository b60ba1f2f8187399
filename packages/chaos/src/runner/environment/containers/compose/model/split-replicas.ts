import { ChaosError } from '../../../../../errors.ts';
import { dependenciesOf, type ComposeModel, type Service } from './compose-model.ts';

/** One of the containers of a service in the user's file. */
export interface Replica {
  readonly service: string;
  /** From 1 to `count`. */
  readonly number: number;
  readonly count: number;
}

export function replicasOf(service: Service): number {
  return Number(service.deploy?.replicas ?? service.scale ?? 1);
}

/**
 * Replaces a service `app` that has replicas by the services `app-1`, `app-2`…, since each needs a holder of its own. Returns
 * the origin of every service that the model then has. Throws `bad_arguments` if the name of a node is taken.
 */
export function splitReplicas({ services }: ComposeModel, nodes: readonly string[]): Map<string, Replica> {
  const replicas = new Map<string, Replica>();
  for (const [name, service] of Object.entries(services)) {
    const count = replicasOf(service);
    if (count < 2 || service.networks === undefined) {
      replicas.set(name, { service: name, number: 1, count: 1 });
      continue;
    }
    delete service.scale;
    delete service.deploy?.replicas;
    const ids = Array.from({ length: count }, (_, index) => {
      const id = `${name}-${index + 1}`;
      if (!Object.hasOwn(services, id)) return id;
      if (!nodes.includes(name)) return `${name}-seaworthy-${index + 1}`;
      const text = `a replica of the service ${name} would be the node ${id}, but another service has that name`;
      throw new ChaosError('bad_arguments', text);
    });
    for (const [index, id] of ids.entries()) {
      services[id] = index === 0 ? structuredClone(service) : laterReplica(service, ids[0] as string);
      replicas.set(id, { service: name, number: index + 1, count });
    }
    Reflect.deleteProperty(services, name);
    for (const other of Object.values(services)) redirect(other, name, ids);
  }
  return replicas;
}

/**
 * Copies a service for a replica other than the first. A step of `pre_start` without `per_replica` runs only once,
 * before any replica starts, so the copy omits that step and waits for the first replica.
 */
function laterReplica(service: Service, first: string): Service {
  const copy = structuredClone(service);
  if (copy.pre_start === undefined) return copy;
  copy.pre_start = copy.pre_start.filter((step) => step.per_replica);
  copy.depends_on = { ...dependenciesOf(copy), [first]: { condition: 'service_started' } };
  return copy;
}

/**
 * Redirects a service's references from `name` to its replicas. As in Compose, the service waits for all of the
 * replicas, but shares namespaces and mounts only with the first.
 */
function redirect(service: Service, name: string, ids: readonly string[]): void {
  const expand = (reference: string, to = ids): string[] =>
    reference.split(':')[0] === name ? to.map((id) => id + reference.slice(name.length)) : [reference];
  const { depends_on: needed, links, volumes_from: mounted } = service;
  if (Array.isArray(needed)) service.depends_on = needed.flatMap((other) => expand(other));
  else if (needed)
    service.depends_on = Object.fromEntries(
      Object.entries(needed).flatMap(([other, condition]) => expand(other).map((id) => [id, condition])),
    );
  if (links) service.links = links.flatMap((link) => expand(link));
  if (mounted)
    service.volumes_from = mounted.flatMap((from) => expand(from.replace(/^service:/, ''), ids.slice(0, 1)));
  for (const field of ['network_mode', 'pid', 'ipc'])
    if (service[field] === `service:${name}`) service[field] = `service:${ids[0]}`;
}
