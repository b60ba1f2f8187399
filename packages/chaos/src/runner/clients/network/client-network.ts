// How the clients of a run reach its nodes. An environment publishes each port of a node on this computer's loopback,
// which works wherever the nodes run. However, a driver that discovers the cluster's members connects to the nodes' own
// addresses. Routes redirect such connections to the published ports, through a hook for clients in this process, and
// through a network namespace for client programs.
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Socket } from 'node:net';

import { ChaosError, describeClientError, messageOf } from '../../../errors.ts';
import { warn } from '../../../util/unknown-names.ts';
import { EnvironmentWrapper } from '../../environment/environment-wrapper.ts';
import type { Environment, NodeAddress, Route } from '../../environment/environment.ts';
import type { Outcome } from '../../history/operation.ts';
import type { Connection } from '../connection.ts';
import { MixedUpAnswers } from '../mixed-up-answers.ts';
import type { Connector } from '../connector.ts';
import { LinkProxies } from './link-proxies.ts';
import { ProgramNetwork } from './program-network.ts';
import { LOOPBACK, routeHook } from './route-hook.ts';
import { ADDRESS_REMEDY, UnreachableAddresses } from './unreachable-addresses.ts';

/**
 * One call into a client. `tried` holds the addresses without a route that the client tried to connect to during the
 * call.
 */
interface Call {
  readonly network: ClientNetwork;
  readonly tried: Set<string>;
}

const calls = new AsyncLocalStorage<Call>();
/** The networks that are open and have routes. */
const networks = new Set<ClientNetwork>();
/** Set once the hook is installed. */
let tellThreads: ((hasRoutes: boolean) => void) | undefined;

export class ClientNetwork {
  readonly environment: Environment;
  /** Missing where programs need no routes. */
  programs: ProgramNetwork | undefined;
  readonly links: LinkProxies = new LinkProxies();
  readonly #hasLinks: boolean;
  readonly #unreachable = new UnreachableAddresses();
  /** The connections that took a route, with the host that each asked for. */
  readonly #sockets = new Map<Socket, string>();
  #conflict: ChaosError | undefined;
  #hasWarned = false;

  /** `hasLinks`: whether faults will cut or delay the clients' traffic. */
  constructor(environment: Environment, hasLinks: boolean) {
    this.environment = environment;
    this.#hasLinks = hasLinks;
    if (hasLinks) EnvironmentWrapper.of(environment).extend({ clientLinks: this.links });
  }

  /** The network of the run whose client is being called. */
  static get current(): ClientNetwork | undefined {
    const network = calls.getStore()?.network;
    return network !== undefined && networks.has(network) ? network : undefined;
  }

  /** The hook stays for the life of the process, and changes nothing while no run has routes. */
  static installHook(): void {
    tellThreads ??= routeHook().install(
      (host, isForThread = false) => {
        // There is no way to tell which client a worker thread is connecting for.
        const owner = isForThread && networks.size === 1 ? [...networks][0] : ClientNetwork.#ownerOf(host);
        for (const network of networks) network.links.hiddenNames.check(host);
        return owner === undefined ? [] : owner.#routesTo(host);
      },
      (socket, host, port, route) => {
        const network = route === undefined ? ClientNetwork.current : ClientNetwork.#ownerOf(host);
        if (network === undefined) return;
        if (route === undefined) network.#watch(socket, host, port);
        else
          network.#sockets.set(
            socket.once('close', () => network.#sockets.delete(socket)),
            host,
          );
      },
    );
    tellThreads(networks.size > 0);
  }

  /**
   * A node's own address is routed for the whole process, including calls from `status`. A loopback address is routed
   * only for clients.
   */
  static #ownerOf(host: string): ClientNetwork | undefined {
    const owners = [...networks].filter((network) =>
      network.#routesTo(host).some(({ address }) => address !== LOOPBACK),
    );
    // Several handles to one shared system have the same routes, and so do not conflict.
    if (new Set(owners.map((network) => network.#routesTo(host)[0]?.published)).size < 2)
      return owners[0] ?? ClientNetwork.current;
    // `fetch` and other drivers share their connections by name, so operations could reach the nodes of another run.
    const conflict = new MixedUpAnswers(
      `two runs in this process have a node named ${host}; run them one after the other, or in separate processes`,
    );
    const { current } = ClientNetwork;
    if (current !== undefined) current.#conflict = conflict;
    throw conflict;
  }

  /** The nodes that clients connect to, with the addresses that the clients are given for them. */
  get nodes(): readonly NodeAddress[] {
    const nodes = this.environment.nodes.filter(
      ({ hasClients = true, ports }) => hasClients && (ports === undefined || Object.keys(ports).length > 0),
    );
    return this.#hasLinks ? nodes.map((node) => this.links.addressOf(node)) : nodes;
  }

  /** To be called once the nodes run. */
  async open(): Promise<void> {
    if (this.nodes.length === 0)
      throw new ChaosError(
        'bad_arguments',
        'clientRoles: no node of these roles has a port; name one with --port',
      );
    if (this.#hasLinks) await this.links.open(this.environment);
    const { routes } = this;
    if (routes.length === 0) return;
    ClientNetwork.installHook();
    for (const other of networks)
      for (const [socket, host] of other.#sockets)
        if (this.#routesTo(host).some(({ address }) => address !== LOOPBACK)) socket.destroy();
    networks.add(this);
    tellThreads?.(true);
    this.programs = new ProgramNetwork(routes);
  }

  async close(): Promise<void> {
    networks.delete(this);
    tellThreads?.(networks.size > 0);
    // Tracking calls slows every promise of the process down.
    if (networks.size === 0) calls.disable();
    await Promise.all([this.links.close(), this.programs?.close()]);
  }

  /** Wraps a connector so that its clients use this network. */
  attach(connector: Connector): Connector {
    // A cluster-aware client is given the addresses of all nodes and uses only those, so it needs no routes.
    if (connector.isClusterAware) return connector;
    return {
      ...connector,
      connect: (process) =>
        networks.has(this)
          ? this.#call(() => connector.connect(process)).then((made) => this.#wrap(made))
          : connector.connect(process),
    };
  }

  #wrap(connection: Connection): Connection {
    // A connection without `invoke` is a mistake in the test, which the connection pool reports.
    if (typeof (connection as Partial<Connection> | undefined)?.invoke !== 'function') return connection;
    return {
      invoke: (operation, signal) =>
        this.#call(async (tried) => {
          const outcome = await connection.invoke(operation, signal);
          const { type, error = '' } = (outcome as Partial<Outcome> | undefined) ?? {};
          if (type === 'ok') this.#unreachable.noteSuccess(tried);
          else this.#unreachable.noteFailure(tried, String(error), performance.now());
          return outcome;
        }),
      setup: (signal) => this.#call(() => connection.setup?.(signal)),
      ...(connection.teardown && { teardown: (signal) => this.#call(() => connection.teardown?.(signal)) }),
      close: () => connection.close?.(),
    };
  }

  async #call<Result>(act: (tried: ReadonlySet<string>) => Result | Promise<Result>): Promise<Result> {
    if (this.#conflict !== undefined) throw this.#conflict;
    // Check on every call, because a driver that retries forever never reports a failure.
    this.#unreachable.checkStart(performance.now());
    const tried = new Set<string>();
    try {
      return await calls.run({ network: this, tried }, act, tried);
    } catch (error) {
      if (!(error instanceof ChaosError))
        this.#unreachable.noteFailure(tried, messageOf(error), performance.now());
      throw error;
    }
  }

  #watch(socket: Socket, host: string, port: number): void {
    if (this.routes.some(({ published }) => published === port)) return;
    if (this.environment.nodes.some(({ clientUrl }) => clientUrl === `http://${host}:${port}`)) return;
    const name = this.#unreachable.noteAttempt(host, port, performance.now());
    calls.getStore()?.tried.add(name);
    socket.once('connect', () => {
      this.#unreachable.noteResult(name);
      const isLocal = [LOOPBACK, '::1'].includes(socket.remoteAddress ?? '');
      if (this.#hasWarned || !isLocal || !this.routes.some((route) => route.port === port)) return;
      this.#hasWarned = true;
      warn(
        `a client has connected to ${name}, which is a server on this computer and not a node of the test; ${ADDRESS_REMEDY}`,
      );
    });
    socket.once('close', () => {
      if (socket.errored) this.#unreachable.noteResult(name, describeClientError(socket.errored));
    });
  }

  /** The routes of the environment, through the proxies if there are any. */
  get routes(): readonly Route[] {
    return this.links.reroute(this.environment.routes ?? []);
  }

  #routesTo(host: string): Route[] {
    return routeHook().routesTo(this.routes, host);
  }
}
