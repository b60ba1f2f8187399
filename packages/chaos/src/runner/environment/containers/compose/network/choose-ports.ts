import { ChaosError } from '../../../../../errors.ts';
import { freePorts } from '../../../free-ports.ts';
import type { PortSpec, SystemUnderTest } from '../../../system.ts';
import type { ComposeProject } from '../compose-project.ts';
import { portName, servicePorts } from '../model/service-ports.ts';

/**
 * The URL of a node without ports points to the discard port, so that it cannot reach another program on this computer.
 */
const DISCARD: PortSpec = { port: 9, protocol: 'tcp' };

/** A port of a node, with the port of this computer that leads to it. */
export interface PublishedPort extends PortSpec {
  readonly published: number;
}

export interface NodePorts {
  /** The ports that the test knows by name, with the clients' port first. Empty for a node such as a worker. */
  readonly named: readonly (PublishedPort & { readonly name: string })[];
  /** The named ports, followed by the other ports of the file and the image, since a node may advertise any of them. */
  readonly all: readonly PublishedPort[];
  /** Set if only the image declares the clients' port, in which case the node might never listen on it. */
  readonly isGuessed?: boolean;
}

interface PortOptions {
  readonly system?: Pick<SystemUnderTest, 'ports' | 'portsOf' | 'isPortless'> | undefined;
  readonly port?: number | undefined;
  readonly clientNodes?: readonly string[];
  readonly firstPort?: number;
}

/** Finds free ports for each node. Throws `bad_arguments` if clients could reach no node. */
export async function choosePorts(
  project: Pick<ComposeProject, 'nodes' | 'replicaOf' | 'declarationOf' | 'imageOf'>,
  { system, port: clientPort, clientNodes, firstPort }: PortOptions,
): Promise<Map<string, NodePorts>> {
  const ports = new Map<string, NodePorts>();
  for (const id of project.nodes) {
    const { service } = project.replicaOf(id);
    const port = clientNodes?.includes(service) === false ? undefined : clientPort;
    const ofRole = system?.portsOf?.(service);
    const declared = servicePorts(project.declarationOf(id), project.imageOf(id), ofRole ? undefined : port);
    const given = ofRole ?? (port === undefined ? system?.ports : undefined) ?? {};
    const isGiven = Object.keys(given).length > 0;
    const named = system?.isPortless?.(service) === true ? [] : Object.entries(isGiven ? given : declared);
    const ofFile = Object.values(servicePorts(project.declarationOf(id), {}, ofRole ? undefined : port));
    const isGuessed = !isGiven && named.length > 0 && ofFile.length === 0;
    const others = Object.values(declared).filter(
      (spec) => !named.some(([, other]) => portName(other) === portName(spec)),
    );
    const specs = named.length === 0 ? [DISCARD] : [...named.map(([, spec]) => spec), ...others];
    const taken = [...ports.values()].flatMap(({ all }) => all.map(({ published }) => published));
    const free = await freePorts(specs.length, taken, firstPort);
    ports.set(id, {
      named: named.map(([name, spec], index) => ({ ...spec, name, published: free[index] as number })),
      all: specs.map((spec, index) => ({ ...spec, published: free[index] as number })),
      ...(isGuessed && { isGuessed }),
    });
  }
  if ([...ports.values()].some(({ named }) => named.length > 0)) return ports;
  throw new ChaosError(
    'bad_arguments',
    `neither the service ${project.replicaOf(project.nodes[0] ?? '').service} nor its image names a port; name the clients' port with --port`,
  );
}
