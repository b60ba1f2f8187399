import {
  createClient,
  SeaworthyError,
  type Client,
  type Credentials,
  type Permission,
} from '@seaworthy/client';
import { systemRandom } from '@seaworthy/core';
import { pause } from '@seaworthy/replica/internal';
import { MemoryNetwork } from '@seaworthy/transport-ws/testing';

import { NEWEST_LEVEL } from '../machine/entries/level.ts';
import { MemoryNode } from './memory-node.ts';
import {
  checkClientOptions,
  checkOptions,
  invalidArgument,
  type TestClientOptions,
  type TestClusterOptions,
} from './options.ts';
import { StoppableClock } from './stoppable-clock.ts';
import { TcpProxy } from './tcp-proxy.ts';

const POLL_MS = 2;
/** Long, because a test must not fail on a busy machine. */
const WAIT_MS = 60_000;

/** The path that a group of clients takes to the cluster, which consists of one proxy for each node. */
type Route = ReadonlyMap<MemoryNode, TcpProxy>;

/** Real servers in this process, with their data in memory. Created by {@link startTestCluster}. */
export class TestCluster {
  readonly #options: TestClusterOptions;
  readonly #nodes: readonly MemoryNode[];
  readonly #clock = new StoppableClock();
  readonly #routes: Route[] = [];
  readonly #clients = new Map<Client, Route>();
  /** Both `#sharedRoute` and `#client` are set by {@link run}. */
  #sharedRoute!: Route;
  #client!: Client;
  #credentials: Credentials = {};
  /** The last operation in the queue of operations that start or stop something. These operations must not overlap. */
  #last: Promise<unknown> = Promise.resolve();
  #closed: Promise<void> | null = null;

  /** @internal */
  constructor(options: TestClusterOptions) {
    this.#options = options;
    const network = new MemoryNetwork({ clock: this.#clock, random: systemRandom });
    this.#nodes = Array.from(
      { length: options.nodes ?? 1 },
      (_, at) => new MemoryNode(`n${at + 1}`, network),
    );
  }

  /** A connected client. The cluster closes it. */
  get client(): Client {
    return this.#client;
  }

  /** The URLs of the nodes, on loopback, for an application that connects by itself. They serve every API. */
  get endpoints(): string[] {
    return urlsOf(this.#sharedRoute);
  }

  /** The token of `root` if `accessControl` is set, and otherwise an empty object. */
  get credentials(): Credentials {
    return this.#credentials;
  }

  /** Connects a further client, which {@link cutOff} treats separately. The cluster closes it. */
  async connect(options: TestClientOptions = {}): Promise<Client> {
    checkClientOptions(options);
    return await this.#connect(await this.#enqueue(() => this.#openRoute()), options);
  }

  /** Creates a user with these permissions only, and returns its token for {@link connect}. Needs `accessControl`. */
  async createUser(name: string, permissions: readonly Permission[]): Promise<{ readonly token: string }> {
    if (this.#options.accessControl !== true)
      throw invalidArgument('permissions have no effect without startTestCluster({ accessControl: true })');
    // Use a separate client, because the test may have closed or cut off the other clients.
    await using root = await this.connect({ timeoutMs: WAIT_MS });
    await root.access.setRole(name, permissions, { when: 'new' });
    return await createUser(root, name, name);
  }

  /**
   * Stops the leader as a crash would, and returns its name. Resolves once the other nodes have elected a new
   * leader, or at once if they are not a majority.
   */
  stopLeader(): Promise<string> {
    return this.#enqueue(async () => {
      if (!this.#hasMajority())
        throw invalidArgument('there is no leader, because too many nodes are stopped');
      const leader = await this.#waitFor('a leader', () => this.#leader());
      for (const route of this.#routes) route.get(leader)?.disconnect();
      await leader.stop();
      if (this.#hasMajority()) await this.#waitFor('a new leader', () => this.#leader());
      return leader.name;
    });
  }

  /** Starts all stopped nodes again, with their data and at their addresses. Resolves once all follow one leader. */
  restart(): Promise<void> {
    return this.#enqueue(() => this.#startNodes());
  }

  /**
   * Ends the connections of a client, and refuses its new connections until {@link heal} is called. By default, this
   * cuts off {@link client} and all clients that connect to {@link endpoints}.
   */
  cutOff(client: Client = this.#client): void {
    for (const proxy of this.#routeOf(client).values()) proxy.cut();
  }

  /** Lets a client connect again. By default, this applies to all clients. */
  heal(client?: Client): void {
    for (const route of client === undefined ? this.#routes : [this.#routeOf(client)])
      for (const proxy of route.values()) proxy.heal();
  }

  /** Closes the clients that the cluster made, and stops the nodes. Safe to call twice. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** @internal */
  async run(): Promise<void> {
    this.#sharedRoute = await this.#openRoute();
    await this.#startNodes();
    if (this.#options.accessControl === true) await this.#enableAccessControl();
    this.#client = await this.#connect(this.#sharedRoute, {});
  }

  async #startNodes(): Promise<void> {
    const members = new Map(this.#nodes.map(({ name, peerAddress }) => [name, peerAddress]));
    const starts = [...this.#sharedRoute]
      .filter(([node]) => node.server === null)
      .map(([node, { url }]) =>
        node.start({ clock: this.#clock, ...this.#options.server, members, advertiseClients: url }),
      );
    // Wait for all starts to settle first. If one node fails, the others must have finished starting before they can be
    // stopped.
    await Promise.allSettled(starts);
    await Promise.all(starts);
    await this.#waitFor('all nodes to take part', () => this.#nodes.every(({ server }) => server?.node));
    // Start an election right away, to avoid waiting for an election timeout.
    if (!this.#nodes.some(({ server }) => server?.service.leads)) this.#nodes[0]?.server?.node?.campaign();
    await this.#waitFor('all nodes to offer every operation', () => {
      const isCurrent = this.#nodes.every(
        ({ server }) => server?.featureLevel === NEWEST_LEVEL && server.isReady,
      );
      return isCurrent && this.#leader();
    });
  }

  async #enableAccessControl(): Promise<void> {
    await using anonymous = await this.#connect(this.#sharedRoute, { timeoutMs: WAIT_MS });
    this.#credentials = await createUser(anonymous, 'root', 'root');
    await anonymous.access.enable();
  }

  async #openRoute(): Promise<Route> {
    const route = new Map<MemoryNode, TcpProxy>();
    this.#routes.push(route);
    for (const node of this.#nodes) route.set(node, await TcpProxy.open(() => node.port));
    return route;
  }

  async #connect(route: Route, options: TestClientOptions): Promise<Client> {
    const hasCredentials = (options.token ?? options.user) !== undefined;
    const client = createClient({
      ...this.#options.client,
      ...(hasCredentials ? {} : this.#credentials),
      ...options,
      endpoints: urlsOf(route),
      // Turn discovery off. The servers advertise the shared route, and a client that used it would bypass `cutOff`.
      discover: false,
    });
    this.#clients.set(client, route);
    try {
      if (this.#closed !== null) throw closedError();
      await client.ready({ timeoutMs: WAIT_MS });
      return client;
    } catch (error) {
      await client.close();
      throw error;
    }
  }

  #routeOf(client: Client): Route {
    const route = this.#clients.get(client);
    if (route === undefined)
      throw invalidArgument(
        'expected cluster.client or a client of cluster.connect(); without one, all that use cluster.endpoints are meant',
      );
    return route;
  }

  #running(): MemoryNode[] {
    return this.#nodes.filter(({ server }) => server !== null);
  }

  #hasMajority(): boolean {
    return 2 * this.#running().length > this.#nodes.length;
  }

  /** The running node that all running nodes regard as the leader. */
  #leader(): MemoryNode | undefined {
    const running = this.#running();
    return running.find(({ name }) => running.every(({ server }) => server?.service.leader === name));
  }

  async #waitFor<T>(what: string, probe: () => T | false | undefined): Promise<T> {
    const deadline = this.#clock.monotonicNow() + WAIT_MS;
    for (;;) {
      const found = probe();
      if (found !== false && found !== undefined) return found;
      for (const { server } of this.#nodes) if (server?.failure) throw server.failure;
      if (this.#closed !== null) throw closedError();
      if (this.#clock.monotonicNow() > deadline)
        throw new SeaworthyError('timeout', `the test cluster waited ${WAIT_MS} ms for ${what}`);
      await pause(this.#clock, POLL_MS);
    }
  }

  #enqueue<T>(operation: () => Promise<T>): Promise<T> {
    if (this.#closed !== null) return Promise.reject(closedError());
    const result = this.#last.then(operation);
    this.#last = result.catch(() => undefined);
    return result;
  }

  async #close(): Promise<void> {
    await this.#last;
    await Promise.all([...this.#clients.keys()].map((client) => client.close()));
    await Promise.all(this.#routes.flatMap((route) => [...route.values()].map((proxy) => proxy.close())));
    await Promise.all(this.#nodes.map((node) => node.stop()));
    this.#clock.stop();
  }
}

/**
 * Starts a store for a test: the real server, with its data in memory and a connected client. End it with `await using`
 * or {@link TestCluster.close}. Clusters share nothing, so many can run at once.
 */
export async function startTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  checkOptions(options);
  const cluster = new TestCluster(options);
  try {
    await cluster.run();
    return cluster;
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

async function createUser(root: Client, name: string, role: string): Promise<{ readonly token: string }> {
  await root.access.setUser(name, { roles: [role], when: 'new' });
  const { token } = await root.access.createToken(name);
  return { token };
}

function urlsOf(route: Route): string[] {
  return [...route.values()].map(({ url }) => url);
}

function closedError(): SeaworthyError {
  return new SeaworthyError('closed', 'the test cluster is closed');
}
