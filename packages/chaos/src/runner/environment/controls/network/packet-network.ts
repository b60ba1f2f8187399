import { setTimeout as delay } from 'node:timers/promises';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { parseDefinition } from '../../../../util/parse-definition.ts';
import type { Capability, Link, LinkTraffic } from '../../environment.ts';
import { knownNode } from '../../known-node.ts';
import { keyOf } from '../../link-key.ts';
import type { SocketRow } from '../../local/socket-table.ts';
import type { NodeHost } from '../../shell.ts';
import type { PortSpec } from '../../system.ts';
import { Counters, type Reading } from './counters.ts';
import { HostSession } from './host-session.ts';
import type { LinkRules } from './link-rules.ts';
import { linkShapeSchema } from './link-shape.ts';
import { cutScript, readCounters, SAVE_CUTS, type ExtraRules, type FilteredPeer } from './packet-filter.ts';
import { PacketRules } from './packet-rules.ts';
import { settleAll } from './settle-all.ts';
import { TrafficShaper } from './traffic-shaper.ts';
import type { TrafficControl } from './traffic.ts';

/** How long to wait for a probe that was not counted at once, which happens if the machines are far apart. */
const PROBE_MS = 300;

/** `lostProbes`: the probes that the filter dropped. */
type Count = keyof LinkTraffic | 'probes' | 'lostProbes';

export interface PacketNetworkOptions {
  /** TCP ports whose packets are never cut, shaped or counted, such as that of SSH. */
  readonly sparedPorts?: readonly number[];
  /** Additional IPv4 rules for a node, which block other paths between the nodes. */
  readonly extraRules?: (node: string) => ExtraRules;
}

/** The addresses that the rules of one namespace name, with the node that each belongs to. */
interface Installed {
  readonly owners: ReadonlyMap<string, string>;
  readonly hasIpv6: boolean;
}

/**
 * Cuts, counts and shapes the packets between nodes that have a network namespace or a machine each. A cut drops
 * packets at the receiver, so the sender learns nothing of it.
 */
export class PacketNetwork {
  readonly traffic: TrafficControl;
  readonly rules: LinkRules;
  readonly #options: PacketNetworkOptions;
  /** The session of a node is kept while the node is down, so that its peers keep their rules for its addresses. */
  readonly #sessions = new Map<string, HostSession>();
  readonly #installed = new Map<string, Installed>();
  readonly #counters = new Counters<Count>();
  readonly #shaper: TrafficShaper;
  readonly #rules: PacketRules;
  #cut: ReadonlySet<string> = new Set();
  #capability: Capability | undefined;
  #isCleared = false;
  #queue: Promise<unknown> = Promise.resolve();
  /** The probes that wait for their turn; they share one round of commands. */
  #nextProbes:
    { readonly links: Link[]; readonly results: Promise<ReadonlyMap<string, boolean>> } | undefined;

  constructor(options: PacketNetworkOptions = {}) {
    this.#options = options;
    const shaper = new TrafficShaper(() => this.#all, options.sparedPorts ?? []);
    this.#shaper = shaper;
    this.traffic = {
      unsupported: (shape) =>
        this.#serialized(async () =>
          this.capability.available ? shaper.unsupported(shape) : this.capability.reason,
        ),
      shape: (id, links, shape) =>
        this.#serialized(async () => {
          parseDefinition('the shape of a link', linkShapeSchema, shape);
          this.#checkLinks(links);
          await shaper.shape(id, links, shape);
        }),
      measure: (id) => this.#serialized(() => shaper.measure(id)),
      unshape: (id) => this.#serialized(() => shaper.unshape(id)),
    };
    const rules = new PacketRules(() => this.#all, options.sparedPorts ?? []);
    this.#rules = rules;
    this.rules = {
      unsupported: (action) =>
        this.#serialized(async () =>
          this.capability.available ? rules.unsupported(action) : this.capability.reason,
        ),
      add: (id, rule) =>
        this.#serialized(async () => {
          this.#checkLinks(rule.links);
          await rules.add(id, rule);
        }),
      count: (id) => this.#serialized(() => rules.count(id)),
      remove: (id) => this.#serialized(() => rules.remove(id)),
      callers: () => this.#serialized(() => rules.callers()),
      listens: async (node, port) =>
        (await this.listens(node, { port, protocol: 'tcp' })) ||
        this.listens(node, { port, protocol: 'udp' }),
    };
  }

  /** Whether links can be cut; known after the first {@link PacketNetwork.attach}. */
  get capability(): Capability {
    return this.#capability ?? { available: true };
  }

  /**
   * Registers nodes that are new, or that have a new namespace or address, and applies the cuts and shapes to them. If
   * packet filters do not work, the first call does not fail, but sets {@link PacketNetwork.capability}.
   */
  attach(hosts: readonly NodeHost[]): Promise<void> {
    return this.#serialized(async () => {
      if (this.#isCleared) return;
      await settleAll(hosts.map(({ id }) => this.#close(id)));
      for (const host of hosts) this.#sessions.set(host.id, new HostSession(host));
      if (this.#capability === undefined) return await this.#detectCapability();
      if (!this.#capability.available) return;
      // Filter the new namespaces first, since their nodes may already be running.
      await settleAll(hosts.map(({ id }) => this.#filter(this.#session(id))));
      await this.#filterAll();
      await this.#shaper.apply();
      await this.#rules.apply();
    });
  }

  /** Saves the counts of a node whose namespace is about to be removed. Its rules stay in force until then. */
  detach(node: string): Promise<void> {
    return this.#serialized(async () => {
      const session = this.#sessions.get(node);
      if (session === undefined) return;
      await this.#saveCounts(session);
      session.isDetached = true;
      const senders = this.#all.filter(({ id }) => this.#cut.has(keyOf({ from: id, to: node })));
      await settleAll(senders.map((sender) => this.#filter(sender)));
    });
  }

  /** Cuts exactly these links, and starts the counts again. */
  cut(links: readonly Link[]): Promise<void> {
    return this.#serialized(async () => {
      if (links.length === 0 && !this.capability.available) return;
      this.#checkLinks(links);
      this.#cut = new Set(links.map(keyOf));
      await this.#filterAll();
      this.#counters.reset();
    });
  }

  /** The nodes' own bytes since the last {@link PacketNetwork.cut}, by `from>to`. */
  witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    return this.#serialized(async () => {
      if (!this.capability.available) return new Map();
      await settleAll(this.#all.map((session) => this.#read(session)));
      const ids = [...this.#sessions.keys()];
      const links = ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => keyOf({ from, to })));
      const total = this.#counters.total.bind(this.#counters);
      return new Map(
        links.map((link) => [link, { arrived: total(link, 'arrived'), lost: total(link, 'lost') }]),
      );
    });
  }

  /**
   * Whether a datagram passes the receiver's filter; undefined if a namespace is gone. It says nothing about the
   * node's process, which may be dead or paused.
   */
  async probe(link: Link): Promise<boolean | undefined> {
    if (this.#nextProbes === undefined) {
      const links: Link[] = [];
      const results = this.#serialized(() => {
        this.#nextProbes = undefined;
        return this.#probeAll(links);
      });
      this.#nextProbes = { links, results };
    }
    this.#nextProbes.links.push(link);
    return (await this.#nextProbes.results).get(keyOf(link));
  }

  /** Whether a socket in the node's namespace is bound to the port. */
  async listens(node: string, port: PortSpec): Promise<boolean> {
    return (await this.#sessions.get(node)?.listens(port)) ?? false;
  }

  /** The TCP sockets in the node's namespace; undefined if they cannot be listed. */
  async tcpSockets(node: string): Promise<SocketRow[] | undefined> {
    return await this.#sessions.get(node)?.tcpSockets();
  }

  /** The sockets in the node's namespace that listen on these TCP ports; undefined if they cannot be listed. */
  async listeners(node: string, ports: readonly number[]): Promise<SocketRow[] | undefined> {
    const sockets = await this.tcpSockets(node);
    return sockets?.filter(({ localPort, remotePort }) => remotePort === 0 && ports.includes(localPort));
  }

  /** Removes all rules and qdiscs, and ends the helper processes for good. */
  clear(): Promise<void> {
    return this.#serialized(async () => {
      this.#isCleared = true;
      await settleAll(this.#all.map(({ id }) => this.#close(id)));
    });
  }

  get #all(): HostSession[] {
    return [...this.#sessions.values()];
  }

  async #detectCapability(): Promise<void> {
    try {
      const addresses = this.#all.flatMap(({ host }) => [...new Set(host.addresses)]);
      const shared = addresses.find((address, index) => addresses.indexOf(address) !== index);
      if (shared !== undefined) throw new Error(`several nodes have the address ${shared}`);
      const check =
        'command -v $v4 >/dev/null || { echo "iptables is not installed (apt-get install iptables)"; false; }';
      // One working shell is enough, since the shell of a node that has exited at once says nothing about packet
      // filters.
      await Promise.any(this.#all.map((session) => session.require(check))).catch((error: AggregateError) => {
        throw error.errors[0] ?? error;
      });
      await this.#filterAll();
      this.#capability = { available: true };
    } catch (error) {
      this.#capability = { available: false, reason: `packet filters do not work here: ${messageOf(error)}` };
    }
  }

  async #filterAll(): Promise<void> {
    await settleAll(this.#all.map((session) => session.readIpv6()));
    await settleAll(this.#all.map((session) => this.#filter(session)));
  }

  async #filter(session: HostSession): Promise<void> {
    const { id } = session;
    const { sparedPorts = [], extraRules } = this.#options;
    // An address that several nodes share, such as fe80::1 on a bridge of each machine, cannot identify another node,
    // and is left out.
    const everyIpv6 = this.#all.flatMap(({ ipv6 }) => ipv6);
    const isUnique = (address: string): boolean =>
      everyIpv6.indexOf(address) === everyIpv6.lastIndexOf(address);
    // The address of a node that is down may have been given to another node.
    const taken = this.#all.flatMap(({ isLive, host }) => (isLive ? host.addresses : []));
    const others = this.#all.filter((other) => other !== session);
    const peers = (
      addressesOf: (peer: HostSession) => readonly string[],
    ): (FilteredPeer & Pick<Link, 'from'>)[] =>
      others.map((peer) => ({
        from: peer.id,
        addresses: addressesOf(peer),
        isCut: this.#cut.has(keyOf({ from: peer.id, to: id })),
        isBlocked: peer.isDetached && this.#cut.has(keyOf({ from: id, to: peer.id })),
      }));
    const v4 = peers(({ isLive, host }) => host.addresses.filter((each) => isLive || !taken.includes(each)));
    const v6 = peers(({ ipv6 }) => ipv6.filter(isUnique));
    const hasIpv6 =
      this.#installed.get(id)?.hasIpv6 === true ||
      (session.ipv6.length > 0 && v6.some(({ addresses }) => addresses.length > 0));
    const scripts = [
      cutScript(4, v4, sparedPorts, extraRules?.(id)),
      ...(hasIpv6 ? [cutScript(6, v6, sparedPorts)] : []),
    ];
    await this.#read(session, scripts.join('\n'));
    this.#counters.carry(id);
    const owners = [...v4, ...v6].flatMap(({ from, addresses }) =>
      addresses.map((each) => [each, from] as const),
    );
    this.#installed.set(id, { owners: new Map(owners), hasIpv6 });
  }

  /** Reads the counters of a node's rules, and then runs `next` in the same request. */
  async #read(session: HostSession, next = ''): Promise<void> {
    const installed = this.#installed.get(session.id);
    const saves = installed === undefined ? [] : [SAVE_CUTS[4], ...(installed.hasIpv6 ? [SAVE_CUTS[6]] : [])];
    const saved = await session.run([...saves, next].join('\n'));
    if (saved === undefined) return;
    const readings = readCounters(saved).flatMap(({ source, kind, drops, bytes }): Reading<Count>[] => {
      const from = installed?.owners.get(source);
      if (from === undefined) return [];
      const [passed, dropped] =
        kind === 'probe' ? (['probes', 'lostProbes'] as const) : (['arrived', 'lost'] as const);
      return [[keyOf({ from, to: session.id }), drops ? dropped : passed, bytes]];
    });
    this.#counters.update(session.id, readings);
  }

  async #probeAll(asked: readonly Link[]): Promise<ReadonlyMap<string, boolean>> {
    if (!this.capability.available) return new Map();
    const isUp = ({ from, to }: Link): boolean => [from, to].every((id) => this.#sessions.get(id)?.isLive);
    const links = asked.filter(isUp);
    const read = (some: readonly Link[]): Promise<void> =>
      settleAll([...new Set(some.map(({ to }) => to))].map((to) => this.#read(this.#session(to))));
    const counts = (link: Link): number[] =>
      (['probes', 'lostProbes'] as const).map((count) => this.#counters.total(keyOf(link), count));
    await read(links);
    const before = new Map(links.map((link) => [link, counts(link)]));
    const grown = (link: Link): boolean[] =>
      counts(link).map((count, index) => count !== before.get(link)?.[index]);
    await settleAll(
      this.#all.map(async (session) => {
        const targets = links
          .filter(({ from }) => from === session.id)
          .map(({ to }) => this.#session(to).host.addresses[0]);
        if (targets.length > 0) await session.run(`send_probes ${targets.join(' ')}`);
      }),
    );
    await read(links);
    const unseen = links.filter((link) => !grown(link).includes(true));
    if (unseen.length > 0) await delay(PROBE_MS).then(() => read(unseen));
    return new Map(links.filter(isUp).map((link) => [keyOf(link), grown(link)[0] === true]));
  }

  async #close(node: string): Promise<void> {
    const session = this.#sessions.get(node);
    if (session === undefined) return;
    if (!this.#isCleared) await this.#saveCounts(session);
    this.#counters.carry(node);
    this.#installed.delete(node);
    await Promise.all([session.close(), this.#shaper.forget(node), this.#rules.forget(node)]);
  }

  async #saveCounts(session: HostSession): Promise<void> {
    await Promise.allSettled([this.#read(session), this.#shaper.read(session), this.#rules.read(session)]);
  }

  #checkLinks(links: readonly Link[]): void {
    for (const node of links.flatMap(({ from, to }) => [from, to])) this.#session(node);
    if (!this.capability.available) throw new ChaosError('fault_unsupported', this.capability.reason);
  }

  #session(node: string): HostSession {
    return knownNode(node, this.#sessions.get(node));
  }

  #serialized<Result>(act: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(act);
    this.#queue = done.catch(() => undefined);
    return done;
  }
}
