import type { Endpoint } from '../system/endpoint.ts';
import type { Welcome } from '../wire/index.ts';
import { ClusterIdentity, type OnClusterChange } from './cluster-identity.ts';

/** What a client has learned about its servers; shared by its connections. */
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

  /** Where the members are reached, as the server said that answered last and knew a leader. */
  get memberUrls(): readonly string[] {
    return this.#memberUrls;
  }

  /** Notes who answers at `endpoint`. Throws if it belongs to a cluster that the client does not work with. */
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

  /** Where `node` answered last. */
  endpointOf(node: string): Endpoint | undefined {
    let latest: Endpoint | undefined;
    for (const [endpoint, name] of this.#nodes) if (name === node) latest = endpoint;
    return latest;
  }

  /** What others say about `endpoint` is not believed until `until`, for it has just failed us. */
  suspect(endpoint: Endpoint, until: number): void {
    this.#suspects.set(endpoint, until);
  }

  isSuspect(endpoint: Endpoint, now: number): boolean {
    return (this.#suspects.get(endpoint) ?? -Infinity) > now;
  }
}
