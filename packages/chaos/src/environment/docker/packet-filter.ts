import type { LinkTraffic } from '../environment.ts';
import type { Subnet } from './networks.ts';

/** The UDP port at which the agents probe each other. */
export const PROBE_PORT = 17_499;

/** The chains that `agent-program.cjs` hooks into INPUT and OUTPUT. */
const IN = 'SEAWORTHY_INPUT';
const OUT = 'SEAWORTHY_OUTPUT';

/** Another node, as the packet filter of a container sees it. */
export interface FilteredPeer {
  /** The peer's address in the peer network. */
  readonly address: string;
  /** The port of this computer at which its client port is published. */
  readonly hostPort: number;
  /** Whether what it sends to this container is lost. */
  readonly isCut: boolean;
}

export interface Networks {
  readonly peers: Subnet;
  readonly clients: Subnet;
}

/**
 * The input of `iptables-restore` for one container. It drops or passes what each peer sends, and counts it. It also
 * closes the two ways between nodes that a cut would miss, which some engines leave open: the network of the clients,
 * and the ports that are published on this computer.
 */
export function filterRules(peers: readonly FilteredPeer[], networks: Networks, clientPort: number): string {
  const incoming = [
    '-i lo -j RETURN',
    ...peers.flatMap(({ address, isCut }) =>
      // The agents' probes, and the ICMP errors that these may cause, must not reach the rule that counts.
      [`-p udp --dport ${PROBE_PORT} `, '-p icmp ', ''].map(
        (match) => `-s ${address} ${match}-j ${isCut ? 'DROP' : 'RETURN'}`,
      ),
    ),
    // Clients arrive from the gateway.
    `-s ${networks.clients.host(1)} -j RETURN`,
    `-s ${networks.clients.cidr} -j DROP`,
  ];
  const outgoing = [
    '-o lo -j RETURN',
    `-d ${networks.peers.cidr} -j RETURN`,
    `-p tcp --sport ${clientPort} -j RETURN`,
    ...peers.map(({ hostPort }) => `-p tcp --dport ${hostPort} -j DROP`),
  ];
  return [
    ...['*filter', `:${IN} - [0:0]`, `:${OUT} - [0:0]`],
    ...incoming.map((rule) => `-A ${IN} ${rule}`),
    ...outgoing.map((rule) => `-A ${OUT} ${rule}`),
    'COMMIT\n',
  ].join('\n');
}

/** The bytes that came from `address` since the rules were set, headers included. `saved`: the output of `iptables-save -c`. */
export function readCounter(saved: string, address: string): LinkTraffic | undefined {
  const rules = saved.matchAll(new RegExp(`^\\[\\d+:(\\d+)\\] -A ${IN} -s ([\\d.]+)/32 -j (\\w+)$`, 'gm'));
  const [, bytes, , target] = [...rules].find(([, , source]) => source === address) ?? [];
  if (bytes === undefined) return undefined;
  return target === 'DROP' ? { arrived: 0, lost: Number(bytes) } : { arrived: Number(bytes), lost: 0 };
}
