import type { ExtraRules } from '../../controls/network/packet-filter.ts';
import { PacketNetwork } from '../../controls/network/packet-network.ts';
import type { ContainerNode } from './container-node.ts';
import { isPodman } from './docker-cli.ts';
import { createNetwork, networkNames, type Network } from './networks.ts';

interface Networks {
  readonly peers: Network;
  readonly clients: Network;
}

/** The two networks of a run, and the packet filters between its containers. */
export class ContainerNetwork {
  readonly packets: PacketNetwork = new PacketNetwork({ extraRules: (node) => this.#closeBypasses(node) });
  readonly #clientPort: number;
  readonly #nodes: () => readonly ContainerNode[];
  #created: Networks | undefined;

  constructor(clientPort: number, nodes: () => readonly ContainerNode[]) {
    this.#clientPort = clientPort;
    this.#nodes = nodes;
  }

  async create(runId: string): Promise<void> {
    const names = networkNames(runId);
    // Nodes must not reach each other on the clients' network, where nothing is ever cut. Podman refuses this option,
    // so with Podman only the packet filters prevent it.
    const apart = (await isPodman()) ? [] : ['-o', 'com.docker.network.bridge.enable_icc=false'];
    const peers = await createNetwork(names.peers, runId, ['--internal']);
    this.#created = { peers, clients: await createNetwork(names.clients, runId, apart) };
  }

  /** An address in the network of the peers. */
  address(number: number): string {
    return this.#networks.peers.host(number);
  }

  /**
   * An address in the clients' network, or undefined if this computer cannot reach that network without a published
   * port.
   */
  directAddress(number: number): string | undefined {
    const { clients } = this.#networks;
    return clients.isLocal ? clients.host(number) : undefined;
  }

  /**
   * Closes the two ways between nodes that a cut would miss, which some engines leave open: the network of the clients,
   * and the ports that are published on this computer.
   */
  #closeBypasses(node: string): ExtraRules {
    const { clients, peers } = this.#networks;
    const others = this.#nodes().filter(({ id }) => id !== node);
    return {
      // Clients arrive from the gateway or, with rootless Podman, from the container's own address.
      input: ['-i lo -j RETURN', `-s ${clients.host(1)} -j RETURN`, `-s ${clients.cidr} -j DROP`],
      output: [
        '-o lo -j RETURN',
        `-d ${peers.cidr} -j RETURN`,
        `-p tcp --sport ${this.#clientPort} -j RETURN`,
        ...others.map(({ hostPort }) => `-p tcp --dport ${hostPort} -j DROP`),
      ],
    };
  }

  get #networks(): Networks {
    if (this.#created === undefined) throw new Error('there is no network yet');
    return this.#created;
  }
}
