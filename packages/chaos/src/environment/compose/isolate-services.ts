import { ChaosError } from '../../errors.ts';
import type { ComposeModel, Service } from './compose-model.ts';

/** The fields whose value can name a container outside the project. */
const SHARING = ['network_mode', 'pid', 'ipc', 'volumes_from'] as const;

/**
 * Changes the services so that they can run beside the user's own project, and marks them with `labels`. Returns a sentence for
 * each change that the user may notice. Throws `bad_arguments` for a service that cannot be isolated.
 */
export function isolateServices(
  model: ComposeModel,
  nodes: readonly string[],
  labels: Readonly<Record<string, string>>,
): string[] {
  const services = Object.entries(model.services);
  const publishes = services.some(([, { ports = [] }]) => ports.length > 0);
  delete model.name;
  for (const [name, service] of services) {
    const problem = findProblem(service, nodes.includes(name));
    if (problem !== undefined) throw new ChaosError('bad_arguments', `the service ${name} ${problem}`);
    if (service.network_mode === undefined) {
      const attachments = Object.entries(service.networks ?? {});
      const { container_name: alias } = service;
      service.networks = {};
      for (const [network, given] of attachments.length > 0 ? attachments : [['default', null] as const]) {
        const aliases = new Set([...(given?.aliases ?? []), ...(alias === undefined ? [] : [alias])]);
        service.networks[network] = { ...given, aliases: [...aliases] };
      }
    }
    service.labels = { ...service.labels, ...labels };
    // Other drivers cannot be read back, or send the run's output to the user's log server.
    service['logging'] = { driver: 'json-file' };
    delete service.container_name;
    delete service.profiles;
    delete service.ports;
  }
  return publishes ? ['the published ports are replaced by free ones, for the nodes only'] : [];
}

function findProblem(service: Service, isNode: boolean): string | undefined {
  const shared = SHARING.find((field) =>
    [service[field]].flat().some((to) => /^container:/.test(String(to))),
  );
  if (shared !== undefined || service['external_links'] !== undefined)
    return `uses a container outside the project (${shared ?? 'external_links'}), which a run must not touch`;
  const { network_mode: mode } = service;
  if (mode === 'host' || (isNode && mode !== undefined))
    return `has network_mode: ${mode}, but a run needs networks of its own, with an address for each node`;
  const replicas = Number(service.deploy?.replicas ?? service.scale ?? 1);
  if (isNode && replicas !== 1) return `has ${replicas} replicas, but a node is a service of one container`;
  return undefined;
}
