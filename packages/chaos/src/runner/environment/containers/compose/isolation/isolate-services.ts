import { ChaosError } from '../../../../../errors.ts';
import type { Logging } from '../../docker/logging.ts';
import type { ComposeModel, Service } from '../model/compose-model.ts';
import { replicasOf } from '../model/split-replicas.ts';
import { howToAllow } from './allow-outside.ts';
import { withholdAccess } from './withhold-access.ts';

/** The fields whose value can name a container outside the project. */
const SHARING = ['network_mode', 'pid', 'ipc', 'volumes_from'] as const;

export interface ServiceOptions {
  readonly nodes: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly logging: Logging;
  /** The services that may reach outside the run. */
  readonly allowOutside: readonly string[];
  /** Called for each setting that is removed from a service which is not in `allowOutside`. */
  onWithheld(service: string, what: string): void;
}

/**
 * Changes the services so that they can run beside the user's own project, and marks them with `labels`. Returns a sentence for
 * each change that the user may notice. Throws `bad_arguments` for a service that cannot be isolated.
 */
export function isolateServices(model: ComposeModel, options: ServiceOptions): string[] {
  const { nodes, labels, allowOutside } = options;
  const services = Object.entries(model.services);
  const publishes = services.some(([, { ports = [] }]) => ports.length > 0);
  delete model.name;
  for (const [name, service] of services) {
    const problem =
      findProblem(service, nodes.includes(name)) ?? findOpenNeighbour(name, service, allowOutside);
    if (problem !== undefined) throw new ChaosError('bad_arguments', `the service ${name} ${problem}`);
    if (!allowOutside.includes(name))
      for (const what of withholdAccess(service)) options.onWithheld(name, what);
    if (service.network_mode === undefined) {
      const attachments = Object.entries(service.networks ?? {});
      const { container_name: alias } = service;
      service.networks = {};
      for (const [network, given] of attachments.length > 0 ? attachments : [['default', null] as const]) {
        const aliases = new Set([...(given?.aliases ?? []), ...(alias === undefined ? [] : [alias])]);
        service.networks[network] = { ...given, aliases: [...aliases] };
      }
    }
    // The service's own labels are dropped, or the user's reverse proxy would discover this copy by them and send it
    // real requests. They are kept only if `allowOutside` is used, because a service inside the run needs the engine's
    // socket to read them.
    service.labels = { ...(allowOutside.length > 0 && service.labels), ...labels };
    // The output of other logging drivers cannot be read back, or would be sent to the user's log server.
    service['logging'] = options.logging;
    // Podman waits for the grace period even when it removes a container by force.
    service['stop_grace_period'] = '0s';
    delete service.container_name;
    // Compose has already merged the label file into `labels`.
    delete service['label_file'];
    delete service.profiles;
    delete service.ports;
  }
  if (services.every(([, service]) => service['models'] === undefined)) delete model.models;
  return publishes ? ['the published ports are replaced by free ones, and only nodes publish ports'] : [];
}

function findProblem(service: Service, isNode: boolean): string | undefined {
  const shared = SHARING.find((field) =>
    [service[field]].flat().some((to) => /^container:/.test(String(to))),
  );
  if (shared !== undefined || service['external_links'] !== undefined)
    return `uses a container outside the project (${shared ?? 'external_links'}), which a run must not touch`;
  if (service['provider'] !== undefined)
    return 'is run by a provider, outside the engine, so a run cannot have a copy of it';
  const { network_mode: mode } = service;
  if (mode === 'host' || (isNode && mode !== undefined))
    return `has network_mode: ${mode}, but a run needs networks of its own, with an address for each node`;
  if (isNode && replicasOf(service) === 0) return 'has 0 replicas, but a node needs a container';
  return undefined;
}

function findOpenNeighbour(
  name: string,
  service: Service,
  allowOutside: readonly string[],
): string | undefined {
  if (allowOutside.includes(name)) return undefined;
  const shared = SHARING.flatMap((field) => (service[field] ?? []) as string | string[]);
  const open = shared
    .map((to) => to.replace(/^service:|:r[ow]$/g, ''))
    .find((to) => allowOutside.includes(to));
  return (
    open &&
    `shares a namespace or mounts with ${open}, which may reach outside the run; ${howToAllow([...allowOutside, name].join())}`
  );
}
