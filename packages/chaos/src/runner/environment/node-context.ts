import type { NodeContext, NodeLocation, PortSpec, SystemUnderTest } from './system.ts';

const DEFAULT_PORTS: Readonly<Record<string, PortSpec>> = {
  client: { port: 7400, protocol: 'tcp' },
  peer: { port: 7500, protocol: 'tcp' },
};

/** The ports of a node that has an address of its own, the clients' port first. */
export function portsOf(
  system: SystemUnderTest,
  node: string,
): readonly (PortSpec & { readonly name: string })[] {
  if (system.isPortless?.(node) === true) return [];
  return Object.entries(system.portsOf?.(node) ?? system.ports ?? DEFAULT_PORTS).map(([name, spec]) => ({
    ...spec,
    name,
  }));
}

/** The ports on which a node accepts connections. */
export function tcpPortsOf(system: SystemUnderTest, node: string): ReturnType<typeof portsOf> {
  return portsOf(system, node).filter(({ protocol }) => protocol === 'tcp');
}

/** A node that listens at `host` on the port numbers that its system declares. */
export function locationAt(system: SystemUnderTest, id: string, host: string): NodeLocation {
  return { id, host, ports: Object.fromEntries(portsOf(system, id).map(({ name, port }) => [name, port])) };
}

/** The URL of the first port. A node without ports gets the port 0, at which nothing can listen. */
export function clientUrlOf(host: string, ports: NodeLocation['ports']): string {
  return `http://${host}:${Object.values(ports)[0] ?? 0}`;
}

/** `host:port` of the peers' port: the second one, or the only one. */
export function peerAddressOf({ host, ports }: NodeLocation): string {
  const [first, second = first] = Object.values(ports);
  return `${host}:${second}`;
}

export interface NodeContextParts extends Pick<NodeContext, 'clusterId' | 'clientUrl' | 'dataDir'> {
  readonly system: SystemUnderTest;
  /** Where the node listens. */
  readonly self: NodeLocation;
  /** All nodes, itself included, as it reaches them. */
  readonly nodes: readonly NodeLocation[];
  /** The members through which it joins, unless it is a founding member. */
  readonly join?: readonly NodeLocation[] | undefined;
}

export function nodeContext({ system, self, nodes, join, ...rest }: NodeContextParts): NodeContext {
  return {
    ...rest,
    id: self.id,
    listenClients: `${self.host}:${Object.values(self.ports)[0]}`,
    listenPeers: peerAddressOf(self),
    peers: new Map(nodes.map((node) => [node.id, peerAddressOf(node)])),
    ...(join === undefined ? {} : { join: join.map(peerAddressOf) }),
    ...(system.ports === undefined ? {} : { nodes }),
  };
}
