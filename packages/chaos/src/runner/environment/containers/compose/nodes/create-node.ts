import { ChaosError } from '../../../../../errors.ts';
import type { ComposeProject } from '../compose-project.ts';
import { dependenciesOf, graceMsOf, type ServiceContainer } from '../model/compose-model.ts';
import type { NodePorts } from '../network/choose-ports.ts';
import { networkShell } from '../network/network-access.ts';
import type { NodeAddresses } from '../network/node-addresses.ts';
import { ComposeNode, type ComposeNodeOptions } from './compose-node.ts';

/** A project that Compose has started. */
interface StartedProject {
  readonly project: ComposeProject;
  readonly containers: readonly ServiceContainer[];
  readonly holders: readonly ServiceContainer[];
  readonly ports: ReadonlyMap<string, NodePorts>;
  readonly addresses: NodeAddresses;
  readonly isPodman: boolean;
  readonly useHelper?: boolean | undefined;
}

/** The node of a service that Compose has started. Throws `environment_failed` if the service has no container. */
export async function createNode(
  id: string,
  { project, containers, holders, ports, addresses, isPodman, useHelper = false }: StartedProject,
  shared: Pick<ComposeNodeOptions, 'network' | 'exits' | 'outages' | 'logFile'>,
): Promise<ComposeNode> {
  const container = containers.find(({ service }) => service === id)?.id;
  const holder = holders.find(({ service }) => service === id)?.id;
  if (container === undefined || holder === undefined)
    throw new ChaosError('environment_failed', `Compose made no container for ${id}`);
  const named = ports.get(id)?.named ?? [];
  const isAwaitedHealthy = Object.values(project.model.services).some(
    (other) => dependenciesOf(other)[id]?.condition === 'service_healthy',
  );
  return new ComposeNode({
    ...shared,
    id,
    container,
    holder: { id: holder, shell: await networkShell(holder, useHelper) },
    addresses: () => addresses.of(id),
    clientPort: named[0],
    tcpPorts: named.filter(({ protocol }) => protocol === 'tcp').map(({ port }) => port),
    usesHealthCheck: isAwaitedHealthy || project.declarationOf(id).healthcheck !== undefined,
    isPodman,
    graceMs: graceMsOf(project.declarationOf(id)),
    hooks: project.model.services[id] ?? {},
  });
}
