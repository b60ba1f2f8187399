import type { NodeAddress } from './environment.ts';

/** Where a client reaches a node. */
export interface Endpoint<Port extends string = string> {
  readonly id: string;
  readonly host: string;
  /** The first of `ports`. */
  readonly port: number;
  /** By the names that the system gave them. The numbers may differ from those at which the node listens. */
  readonly ports: Readonly<Record<Port, number>>;
  /** `http://host:port`. */
  readonly url: string;
  /** The address by which the other nodes know this one, for a client that follows redirects. */
  readonly peerHost: string;
}

export function endpointOf({ id, clientUrl: url, ports, peerHost }: NodeAddress): Endpoint {
  const parsed = new URL(url);
  const host = parsed.hostname.replace(/^\[(.*)\]$/, '$1');
  const port = Number(parsed.port || (parsed.protocol === 'https:' ? 443 : 80));
  return { id, host, port, ports: ports ?? { client: port }, url, peerHost: peerHost ?? host };
}
