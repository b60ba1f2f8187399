// The process that runs the proxies, either between the test and the nodes or among the nodes. In the test's own
// process, the proxies would stall whenever the test blocks, as in `execSync('psql …')`, or uses fake timers. An attempt
// to connect to a paused node would also keep that process alive. This process exits with the runner, because the kernel
// then closes the IPC channel between them.
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

import { messageOf } from '../../../errors.ts';
import { TEST, type PortLink } from '../controls/network/link-rules.ts';
import { Forwarder, type HostPort, type NodeChange, type Target } from './forwarder.ts';
import { ImpairedLinks } from './impaired-links.ts';
import { PeerListeners, type PeerLink } from './peer-listeners.ts';

export interface ProxyPlan {
  readonly node: string;
  /** The port on which the node listens. Faults identify the port by this number. */
  readonly port: number;
  readonly listenAt: HostPort;
  readonly target: Target;
}

class Proxies extends ImpairedLinks {
  readonly #forwarders = new Map<Forwarder, PortLink>();
  readonly #peers = new PeerListeners(this);

  /** Returns the port that leads over the link. */
  openPeer(link: PeerLink): Promise<number> {
    return this.#peers.open(link);
  }

  callers(): PeerLink[] {
    return [...this.#peers.dialled];
  }

  /** Those of the local `ports` from which no proxy has dialled. */
  foreignPorts(ports: readonly number[]): number[] {
    return ports.filter((port) => !this.#peers.localPorts.has(port));
  }

  async open(plans: readonly ProxyPlan[]): Promise<void> {
    for (const { node, port, listenAt, target } of plans) {
      const link = { from: TEST, to: node, port };
      const forwarder = new Forwarder(
        () => listen(listenAt),
        target,
        (...connection) => this.carry(link, ...connection),
      );
      this.#forwarders.set(forwarder, link);
      await forwarder.open();
    }
  }

  /**
   * Makes the proxies of these nodes refuse connections if the nodes refuse them, and reopens the proxies whose nodes
   * are back.
   */
  async follow(nodes: readonly string[], change: NodeChange): Promise<void> {
    await Promise.all(
      [...this.#forwarders].map(([forwarder, { to }]) =>
        forwarder.follow(nodes.includes(to) ? change : undefined),
      ),
    );
  }

  async followCuts(): Promise<void> {
    await Promise.all([...this.#forwarders].map(([forwarder, link]) => forwarder.setCut(this.isCut(link))));
  }
}

export type ProxyCalls = Omit<Proxies, 'carry' | 'isCut' | 'followCuts'>;

export interface ProxyRequest {
  readonly id: number;
  readonly method: keyof ProxyCalls;
  readonly args: readonly unknown[];
}

export interface ProxyResponse {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: string;
}

async function listen({ host, port }: HostPort): Promise<Server> {
  const server = createServer().listen(port, host);
  await once(server, 'listening');
  return server;
}

const proxies = new Proxies();

async function answer({ id, method, args }: ProxyRequest): Promise<ProxyResponse> {
  try {
    const result: unknown = await Reflect.apply(proxies[method], proxies, args);
    await proxies.followCuts();
    return { id, result };
  } catch (error) {
    return { id, error: messageOf(error) };
  }
}

process.on('message', (request: ProxyRequest) => {
  void answer(request).then((response) => process.send?.(response, undefined, undefined, () => undefined));
});
process.once('disconnect', () => process.exit());
