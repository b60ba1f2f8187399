import { ChaosError, messageOf } from '../../../../errors.ts';
import type { Link } from '../../environment.ts';
import { Counters, type Reading } from './counters.ts';
import type { HostSession } from './host-session.ts';
import { coversConnection, type LinkAction, type LinkRule } from './link-rules.ts';
import { FILTER_ANSWERS, NameFilter } from './name-filter.ts';
import { portMatches, readRuleCounts, rulesScript, SAVE_CUTS } from './packet-filter.ts';
import { settleAll } from './settle-all.ts';
import {
  connectionKey,
  LIST_CONNECTIONS,
  provokeScript,
  readAccepted,
  readConnections,
  RESET,
  type TcpConnection,
} from './tcp-connections.ts';

/** An address from RFC 5737, for a rule that must match no packet. */
const NO_NODE = '192.0.2.255';

interface Entry {
  readonly rule: LinkRule;
  /** The part of the rule's count that does not come from the counters of the packet filters. */
  count: number;
  /** The connections that were open when the rule was added, listed once for each end that the rule resets. */
  open: readonly TcpConnection[];
}

/** A rule of iptables, without its chain. Its packets count for the rule `id`, if that is set. */
interface Line {
  readonly text: string;
  readonly id?: string;
}

interface Chains {
  readonly input: readonly Line[];
  readonly output: readonly Line[];
}

const EMPTY: Chains = { input: [], output: [] };

/** Keeps the {@link LinkRule}s of a `PacketNetwork` in force, for IPv4. Its caller makes one call at a time. */
export class PacketRules {
  readonly #sessions: () => readonly HostSession[];
  readonly #sparedPorts: readonly number[];
  readonly #entries = new Map<string, Entry>();
  readonly #installed = new Map<string, Chains>();
  readonly #nameFilters = new Map<string, NameFilter>();
  readonly #counters = new Counters<'packets'>();
  #resetSupport: Promise<string | undefined> | undefined;

  constructor(sessions: () => readonly HostSession[], sparedPorts: readonly number[]) {
    this.#sessions = sessions;
    this.#sparedPorts = sparedPorts;
  }

  async unsupported(action: LinkAction): Promise<string | undefined> {
    // Without any namespace, the trial would succeed trivially, and that result would be cached.
    if (action === 'drop' || action === 'hide-name' || this.#live.length === 0) return undefined;
    return await (this.#resetSupport ??= settleAll(this.#live.map((session) => this.#tryReset(session))).then(
      () => undefined,
      (error: unknown) =>
        `connections cannot be reset here (${messageOf(error).replaceAll('\n', ' ')}); that needs Perl (apt-get install perl-base) and the target REJECT of iptables where the nodes run`,
    ));
  }

  async add(id: string, rule: LinkRule): Promise<void> {
    const reason = await this.unsupported(rule.action);
    if (reason !== undefined) throw new ChaosError('fault_unsupported', reason);
    const entry: Entry = { rule, count: this.#entries.get(id)?.count ?? 0, open: [] };
    this.#entries.set(id, entry);
    if (rule.action === 'drop' || rule.action === 'hide-name') return await this.apply();
    entry.open = (await this.#connections(rule)).filter(
      ({ local }) =>
        rule.action !== 'abandon' || rule.links.some(({ from }) => from === this.#ownerOf(local.address)),
    );
    await this.apply();
    // A connection may have opened just before the filters changed.
    if (rule.action === 'reset') entry.open = [...entry.open, ...(await this.#connections(rule))];
    entry.count += await this.#provoke(entry.open);
    if (rule.action !== 'reset') return;
    // The filters have counted both ends of the connections that were just reset, so subtract that count. From now on
    // they count one packet for each new connection.
    const counted = entry.count;
    entry.count -= (await this.count(id)) - counted;
  }

  async count(id: string): Promise<number> {
    await settleAll(this.#live.map((session) => this.read(session)));
    return (this.#entries.get(id)?.count ?? 0) + this.#counters.total(id, 'packets');
  }

  async remove(id: string): Promise<void> {
    this.#entries.delete(id);
    await this.apply();
  }

  async callers(): Promise<Link[]> {
    const links = this.#live.map(async (session) =>
      readAccepted((await session.run(LIST_CONNECTIONS)) ?? '').map(({ remote }) => ({
        from: this.#ownerOf(remote.address),
        to: session.id,
      })),
    );
    return (await Promise.all(links)).flat().filter(({ from, to }) => from !== '' && from !== to);
  }

  /** Applies the rules, and changes only the namespaces whose current rules differ. */
  async apply(): Promise<void> {
    await settleAll(this.#live.map((session) => this.#applyTo(session)));
  }

  /** Reads and saves the counts of a node, for example before its namespace is removed. */
  async read(session: HostSession): Promise<void> {
    for (const [name, lookups] of (await this.#nameFilters.get(session.id)?.count()) ?? [])
      for (const entry of this.#entries.values())
        if (hiddenNames(entry.rule, session.id).includes(name)) entry.count += lookups;
    const { input, output } = this.#installed.get(session.id) ?? EMPTY;
    if ([...input, ...output].every(({ id }) => id === undefined)) return;
    const saved = await session.run(SAVE_CUTS[4]);
    if (saved === undefined) return;
    const packets = readRuleCounts(saved);
    const readings = [...input, ...output].flatMap(({ id }, index): Reading<'packets'>[] =>
      id === undefined ? [] : [[id, 'packets', packets[index] ?? 0]],
    );
    this.#counters.update(session.id, readings);
  }

  /** Called when the session of a node ends, which also ends all rules in its namespace. */
  async forget(node: string): Promise<void> {
    const filter = this.#nameFilters.get(node);
    this.#nameFilters.delete(node);
    this.#installed.delete(node);
    this.#counters.carry(node);
    await filter?.close();
  }

  get #live(): HostSession[] {
    return this.#sessions().filter(({ isLive }) => isLive);
  }

  async #applyTo(session: HostSession): Promise<void> {
    const { id, host } = session;
    const names = [...this.#entries.values()].flatMap(({ rule }) => hiddenNames(rule, id));
    const chains = this.#chainsOf(session);
    if (names.length > 0) chains.input.push({ text: FILTER_ANSWERS });
    const isSame = JSON.stringify(chains) === JSON.stringify(this.#installed.get(id) ?? EMPTY);
    if (isSame && names.length === 0) return;
    await this.read(session);
    if (names.length > 0 && !this.#nameFilters.has(id)) this.#nameFilters.set(id, new NameFilter(host));
    await this.#nameFilters
      .get(id)
      ?.set(names)
      .catch((cause: unknown) => {
        this.#nameFilters.delete(id);
        const text = `names cannot be hidden here (${messageOf(cause)}); that needs Perl and the module nfnetlink_queue`;
        throw new ChaosError('fault_unsupported', text, { cause });
      });
    if (!isSame) await this.#install(session, chains);
  }

  async #install(session: HostSession, chains: Chains): Promise<void> {
    const texts = (lines: readonly Line[]): string[] => lines.map(({ text }) => text);
    this.#counters.carry(session.id);
    // Record the chains first, so that a script that fails halfway is undone when its rule is removed.
    this.#installed.set(session.id, chains);
    await session.run(rulesScript(texts(chains.input), texts(chains.output), this.#sparedPorts));
  }

  #chainsOf({ id: node, host }: HostSession): { input: Line[]; output: Line[] } {
    const [input, output]: [Line[], Line[]] = [[], []];
    for (const [id, { rule, open }] of this.#entries) {
      for (const { from, to, port } of rule.links) {
        if (rule.action === 'drop' && to === node)
          for (const address of this.#addressesOf(from))
            input.push(...portMatches(port).map((match) => ({ id, text: `-s ${address}${match} -j DROP` })));
        if (rule.action !== 'reset' || (from !== node && to !== node)) continue;
        const matches = port === undefined ? [' -p tcp'] : portMatches(port, ['tcp']);
        for (const address of this.#addressesOf(from === node ? to : from))
          output.push(...matches.map((match) => ({ id, text: `-d ${address}${match} ${RESET}` })));
      }
      if (rule.action === 'reset') continue;
      for (const { local, remote } of open)
        if (host.addresses.includes(local.address))
          output.push({
            text: `-d ${remote.address} -p tcp --sport ${local.port} --dport ${remote.port} ${RESET}`,
          });
    }
    return { input, output };
  }

  /** The node that has this address, or an empty string if no node has it. */
  #ownerOf(address: string): string {
    return this.#sessions().find(({ host }) => host.addresses.includes(address))?.id ?? '';
  }

  #addressesOf(node: string): readonly string[] {
    return this.#sessions().find(({ id }) => id === node)?.host.addresses ?? [];
  }

  /** The open connections on the links of a rule. Each connection is listed once for each of its two ends. */
  async #connections({ links }: LinkRule): Promise<TcpConnection[]> {
    const ends = this.#live.filter(({ id }) => links.some(({ from, to }) => id === from || id === to));
    const tables = await Promise.all(ends.map((session) => session.run(LIST_CONNECTIONS)));
    const found = readConnections(tables.join('\n')).filter(({ local, remote }) => {
      const [link, ports] = [
        { from: this.#ownerOf(local.address), to: this.#ownerOf(remote.address) },
        [local.port, remote.port],
      ];
      return (
        !ports.some((port) => this.#sparedPorts.includes(port)) &&
        ports.some((port) => coversConnection(links, { ...link, port }))
      );
    });
    return [...new Map(found.map((each) => [connectionKey(each), each])).values()].flatMap((each) => [
      each,
      { local: each.remote, remote: each.local },
    ]);
  }

  /**
   * Makes both ends of each connection send a segment, which the filters answer with a reset. Resolves with the number
   * of connections that are gone afterwards.
   */
  async #provoke(connections: readonly TcpConnection[]): Promise<number> {
    const tables = await Promise.all(
      this.#live.map(async (session) => {
        const own = connections.filter(({ local }) => session.host.addresses.includes(local.address));
        return own.length === 0 ? '' : await session.run(`${provokeScript(own)}\n${LIST_CONNECTIONS}`);
      }),
    );
    const left = new Set(readConnections(tables.join('\n')).map(connectionKey));
    return new Set(connections.map(connectionKey).filter((key) => !left.has(key))).size;
  }

  /**
   * Tests for support by adding a reset rule that matches no packet to the current rules. That rule stays until the
   * next change.
   */
  async #tryReset(session: HostSession): Promise<void> {
    const { input, output } = this.#installed.get(session.id) ?? EMPTY;
    await session.run(provokeScript([]));
    await this.read(session);
    await this.#install(session, { input, output: [...output, { text: `-d ${NO_NODE} -p tcp ${RESET}` }] });
  }
}

/** The names that a rule hides from a node, in lower case. */
function hiddenNames({ action, links, names = {} }: LinkRule, node: string): string[] {
  if (action !== 'hide-name') return [];
  return links
    .flatMap(({ from, to }) => (from === node ? (names[to] ?? []) : []))
    .map((name) => name.toLowerCase());
}
