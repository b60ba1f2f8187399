import type { NodeAddress, Route } from './environment.ts';

export const LOOPBACK_ADDRESS = '127.0.0.1';

/** Where a client reaches a node. */
export interface Endpoint<Port extends string = string> {
  readonly id: string;
  readonly host: string;
  /** The first of `ports`. */
  readonly port: number;
  /**
   * The node's ports, under the names that the system gave them. The numbers may differ from the ports on which the
   * node itself listens.
   */
  readonly ports: Readonly<Record<Port, number>>;
  /** `http://host:port`. */
  readonly url: string;
  /** The address by which the other nodes know this one. */
  readonly peerHost: string;
  /** Set if the test names its nodes by role. */
  readonly role?: string;
  /** @internal */
  readonly openChannel?: NodeAddress['openChannel'];
}

export function endpointOf({
  id,
  clientUrl: url,
  ports,
  peerHost,
  role,
  openChannel,
}: NodeAddress): Endpoint {
  const parsed = new URL(url);
  const host = parsed.hostname.replace(/^\[(.*)\]$/, '$1');
  const port = Number(parsed.port || (parsed.protocol === 'https:' ? 443 : 80));
  return {
    id,
    host,
    port,
    ports: ports ?? { client: port },
    url,
    peerHost: peerHost ?? host,
    ...(role && { role }),
    ...(openChannel && { openChannel }),
  };
}

/**
 * The port on which a node listens, given the `published` port of this computer that leads to it. `routes` are that
 * node's routes.
 */
export function listenPortOf(routes: readonly Route[], published: number): number {
  return (
    routes.find((route) => route.published === published && route.address !== LOOPBACK_ADDRESS)?.port ??
    published
  );
}

/** The ports on which a node listens at its `peerHost`. */
export function peerPortsOf(
  { ports, peerHost }: Endpoint,
  routes: readonly Route[] = [],
): Record<string, number> {
  const behind = (port: number): number =>
    routes.find(({ address, published }) => address === peerHost && published === port)?.port ?? port;
  return Object.fromEntries(Object.entries(ports).map(([name, port]) => [name, behind(port)]));
}
