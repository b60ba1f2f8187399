import { messageOf } from '../../errors.ts';
import type { Capability, LinkTraffic } from '../environment.ts';
import type { ContainerNode } from './container-node.ts';
import { createNetwork, networkNames } from './networks.ts';
import { filterRules, readCounter, type Networks } from './packet-filter.ts';

const PROBE_MS = 400;

interface ContainerLink {
  readonly from: ContainerNode;
  readonly to: ContainerNode;
}

/** The two networks of a run, and the packet filters that cut and count the links between its containers. */
export class ContainerNetwork {
  readonly #clientPort: number;
  readonly #nodes: () => readonly ContainerNode[];
  #created: Networks | undefined;
  #cut: readonly ContainerLink[] = [];
  #capability: Capability = { available: true };

  constructor(clientPort: number, nodes: () => readonly ContainerNode[]) {
    this.#clientPort = clientPort;
    this.#nodes = nodes;
  }

  /** Whether links can be cut; known after {@link ContainerNetwork.detectCapability}. */
  get capability(): Capability {
    return this.#capability;
  }

  async create(runId: string): Promise<void> {
    const names = networkNames(runId);
    // Nodes shall not reach each other on the network of the clients, where nothing is ever cut.
    const apart = ['-o', 'com.docker.network.bridge.enable_icc=false'];
    const peers = await createNetwork(names.peers, runId, ['--internal']);
    this.#created = { peers, clients: await createNetwork(names.clients, runId, apart) };
  }

  /** An address in the network of the peers. */
  address(number: number): string {
    return this.#networks.peers.host(number);
  }

  /** Sets the first filters, which begin to count. */
  async detectCapability(): Promise<void> {
    await this.cut([]).catch((error: unknown) => {
      this.#capability = { available: false, reason: `packet filters do not work here: ${messageOf(error)}` };
    });
  }

  /** Makes the filters count the links of a new container too. */
  async admit(): Promise<void> {
    if (this.#capability.available) await this.cut(this.#cut);
  }

  async cut(links: readonly ContainerLink[]): Promise<void> {
    if (links.length === 0 && !this.#capability.available) return;
    this.#cut = links;
    await Promise.all(
      this.#nodes().map((node) => {
        const peers = this.#others(node).map((peer) => ({
          address: peer.address,
          hostPort: peer.hostPort,
          isCut: links.some(({ from, to }) => from === peer && to === node),
        }));
        return node.filter(filterRules(peers, this.#networks, this.#clientPort));
      }),
    );
  }

  async traffic(): Promise<ReadonlyMap<string, LinkTraffic>> {
    const counts = await Promise.all(
      this.#nodes().map(async (to) => {
        const saved = await to.count();
        return this.#others(to).flatMap((from) => {
          const carried = readCounter(saved, from.address);
          return carried === undefined ? [] : [[`${from.id}>${to.id}`, carried] as const];
        });
      }),
    );
    return new Map(counts.flat());
  }

  /** Sends datagrams from one agent to the other. */
  async probe({ from, to }: ContainerLink): Promise<boolean | undefined> {
    if (!from.running || !to.isResponsive) return undefined;
    const name = `${from.id}>${to.id} ${performance.now()}`;
    const [heard] = await Promise.all([to.receive(name, PROBE_MS), from.send(name, to)]);
    return heard;
  }

  get #networks(): Networks {
    if (this.#created === undefined) throw new Error('there is no network yet');
    return this.#created;
  }

  #others(node: ContainerNode): ContainerNode[] {
    return this.#nodes().filter((other) => other !== node);
  }
}
