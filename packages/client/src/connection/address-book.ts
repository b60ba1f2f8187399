import type { Endpoint } from '../system/endpoint.ts';
import type { Welcome } from '../wire/index.ts';
import { ClusterIdentity, type OnClusterChange } from './cluster-identity.ts';

/** A client's cache of node names, member addresses and recent failures; shared by its channels. */
export class AddressBook {
  readonly cluster: ClusterIdentity;
  readonly #nodes = new Map<Endpoint, string>();
  readonly #suspects = new Map<Endpoint, number>();
  #memberUrls: readonly string[] = [];

  /** `onClusterChange` is called before the first server of another cluster is used. */
  constructor(endpoints: readonly Endpoint[], onClusterChange: OnClusterChange) {
    this.cluster = new ClusterIdentity(endpoints, (...change) => {
      this.#nodes.clear();
      this.#memberUrls = [];
      onClusterChange(...change);
    });
  }

  /** The members' client addresses, from the latest welcome of a server that knew a leader. */
  get memberUrls(): readonly string[] {
    return this.#memberUrls;
  }

  /** Records which node answers at `endpoint`. Throws if the node belongs to another cluster. */
  learn(endpoint: Endpoint, welcome: Welcome, now: number, maySwitch = false): void {
    this.cluster.admit(endpoint, welcome, now, maySwitch);
    const {
      node,
      leader,
      leaderUrl,
      memberUrls = typeof leaderUrl === 'string' ? [leaderUrl] : [],
    } = welcome;
    if (leader !== null) this.#memberUrls = memberUrls;
    this.#nodes.delete(endpoint);
    this.#nodes.set(endpoint, node);
    this.#suspects.delete(endpoint);
  }

  nodeAt(endpoint: Endpoint): string | undefined {
    return this.#nodes.get(endpoint);
  }

  /** The endpoint at which `node` last answered. */
  endpointOf(node: string): Endpoint | undefined {
    let latest: Endpoint | undefined;
    for (const [endpoint, name] of this.#nodes) if (name === node) latest = endpoint;
    return latest;
  }

  /**
   * Marks `endpoint` as recently failed: leader hints that point to it are ignored until `until`.
   */
  suspect(endpoint: Endpoint, until: number): void {
    this.#suspects.set(endpoint, until);
  }

  isSuspect(endpoint: Endpoint, now: number): boolean {
    return (this.#suspects.get(endpoint) ?? -Infinity) > now;
  }
}
