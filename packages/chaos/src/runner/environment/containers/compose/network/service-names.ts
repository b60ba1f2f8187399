import type { ComposeModel } from '../model/compose-model.ts';
import type { Replica } from '../model/split-replicas.ts';

/** Gives each service the names that its container has in the user's own project, since settings may use them. */
export function addAliases(
  model: ComposeModel,
  replicas: ReadonlyMap<string, Replica>,
  project: string,
): void {
  for (const [id, { service, number }] of replicas) {
    const { networks = {}, hostname, domainname } = model.services[id] ?? {};
    const names = [
      service,
      // Compose version 1 joins the parts of a container's name with underscores.
      ...['-', '_'].map((separator) => [project, service, number].join(separator)),
      ...(hostname ? [hostname] : []),
      ...(hostname && domainname ? [`${hostname}.${domainname}`] : []),
    ];
    for (const [network, given] of Object.entries(networks))
      networks[network] = { ...given, aliases: [...new Set([...(given?.aliases ?? []), ...names])] };
  }
}

/** The names of each address of a node. `holder` is the id of the container that holds its network. */
export function namesByAddress(
  { services }: ComposeModel,
  node: string,
  holder: string,
): Map<string, string[]> {
  const linked = Object.values(services)
    .flatMap(({ links = [] }) => links.map((link) => link.split(':')))
    .flatMap(([service, alias]) => (service === node ? (alias ?? []) : []));
  const names = new Map<string, string[]>();
  for (const attachment of Object.values(services[node]?.networks ?? {})) {
    const { ipv4_address: address, aliases = [] } = attachment ?? {};
    // The short id is the default host name.
    if (address) names.set(address, [...new Set([node, ...aliases, ...linked, holder.slice(0, 12)])]);
  }
  return names;
}
