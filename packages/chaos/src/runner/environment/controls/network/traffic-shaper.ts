import { ChaosError, messageOf } from '../../../../errors.ts';
import type { Link } from '../../environment.ts';
import { keyOf } from '../../link-key.ts';
import { Counters, type Reading } from './counters.ts';
import { DelayLine } from './delay-line.ts';
import type { HostSession } from './host-session.ts';
import { covers, type PortLink } from './link-rules.ts';
import { combineShapes, needsQueue, type CombinedShape, type ShapedAddresses } from './link-shape.ts';
import { netemScript, readNetem, SHOW_NETEM } from './netem.ts';
import { readCounters, SAVE_SHAPES, shapeScript } from './packet-filter.ts';
import { settleAll } from './settle-all.ts';
import type { LinkShape, ShapedTraffic } from './traffic.ts';

const COUNTS = ['packets', 'bytes', 'dropped', 'delayed', 'delayedMs', 'throttled', 'overflowed'] as const;
type Count = (typeof COUNTS)[number];
type Totals = Record<Count, number>;

const INSTALL = 'apt-get install iproute2 iptables perl-base';
/** The shape that is used to test for support. */
const TRIAL = combineShapes([{ delayMs: 0.001, loss: 0.5 }]);
/** An address from RFC 5737, for rules that must match no packet. */
const NO_NODE = ['192.0.2.255'];

interface ShapedPeer extends ShapedAddresses {
  /** The key of the link. */
  readonly link: string;
}

/** What is in force in one namespace: rules for what it receives, and netem for what it sends. */
interface Applied {
  readonly incoming: readonly ShapedPeer[];
  readonly outgoing: readonly ShapedPeer[];
}

const NOTHING: Applied = { incoming: [], outgoing: [] };

/** Keeps the shapes of a {@link PacketNetwork} in force. Its caller makes one call at a time. */
export class TrafficShaper {
  readonly #sessions: () => readonly HostSession[];
  readonly #sparedPorts: readonly number[];
  readonly #shapes = new Map<string, { links: readonly PortLink[]; shape: LinkShape; before: Totals }>();
  readonly #counters = new Counters<Count>();
  readonly #applied = new Map<string, Applied>();
  readonly #delayLines = new Map<string, DelayLine>();
  #method: ShapedTraffic['method'];
  #queueSupport: Promise<string | undefined> | undefined;
  #lossSupport: Promise<string | undefined> | undefined;

  constructor(sessions: () => readonly HostSession[], sparedPorts: readonly number[]) {
    this.#sessions = sessions;
    this.#sparedPorts = sparedPorts;
  }

  async unsupported(shape: LinkShape): Promise<string | undefined> {
    // Without any namespace, the trial would succeed trivially, and that result would be cached.
    if (this.#live.length === 0) return undefined;
    const noQueue = needsQueue(shape) ? await (this.#queueSupport ??= this.#chooseMethod()) : undefined;
    if (noQueue !== undefined || (shape.loss ?? 0) === 0) return noQueue;
    this.#lossSupport ??= this.#tryEverywhere((session) => this.#tryRules(session, TRIAL, false)).then(
      (reason) =>
        reason &&
        `iptables cannot drop packets at random here (${reason}); the kernel needs the module xt_statistic`,
    );
    return await this.#lossSupport;
  }

  async shape(id: string, links: readonly PortLink[], shape: LinkShape): Promise<void> {
    const reason = await this.unsupported(shape);
    if (reason !== undefined) throw new ChaosError('fault_unsupported', reason);
    await this.#readAll();
    this.#shapes.set(id, { links, shape, before: this.#totals(links) });
    await this.apply();
  }

  async measure(id: string): Promise<ShapedTraffic> {
    const entry = this.#shapes.get(id);
    if (entry === undefined) throw new RangeError(`expected the id of a shape that is in force, found ${id}`);
    await this.#readAll();
    const totals = this.#totals(entry.links);
    for (const count of COUNTS) totals[count] -= entry.before[count];
    return { method: needsQueue(entry.shape) ? this.#method : undefined, ...totals };
  }

  async unshape(id: string): Promise<void> {
    this.#shapes.delete(id);
    await this.apply();
  }

  /** Applies the shapes, and changes only the namespaces whose current shapes differ. */
  async apply(): Promise<void> {
    await settleAll(this.#live.map((session) => this.#applyTo(session)));
  }

  /** Saves the counts of a node whose namespace is about to be removed. */
  async read(session: HostSession): Promise<void> {
    await settleAll([this.#readKernel(session), this.#readDelayLine(session.id)]);
  }

  /** Called when the session of a node ends, which also ends all shapes in its namespace. */
  async forget(id: string): Promise<void> {
    this.#applied.delete(id);
    for (const source of ['rules', 'netem']) this.#counters.carry(`${source} ${id}`);
    await this.#closeDelayLine(id);
  }

  get #live(): HostSession[] {
    return this.#sessions().filter(({ isLive }) => isLive);
  }

  async #readKernel(session: HostSession): Promise<void> {
    const { id } = session;
    const { incoming, outgoing } = this.#applied.get(id) ?? NOTHING;
    if (incoming.length + outgoing.length === 0) return;
    const shown = await session.run(outgoing.length === 0 ? SAVE_SHAPES : `${SAVE_SHAPES}\n${SHOW_NETEM}`);
    if (shown === undefined) return;
    const filtered = readCounters(shown).flatMap(({ source, port, kind, packets, bytes }) => {
      const link = incoming.find(({ addresses }) => addresses.includes(source))?.link;
      return readings(link, port, kind === 'loss' ? { dropped: packets } : { packets, bytes });
    });
    const sent = outgoing.flatMap(({ link, port, shape }, index) => {
      const { sent: delayed, dropped, overlimits } = readNetem(shown, index);
      const delayedMs = delayed * Math.max(shape.delayMs, shape.jitterMs / 4);
      return readings(link, port, { delayed, delayedMs, throttled: overlimits, overflowed: dropped });
    });
    this.#counters.update(`rules ${id}`, filtered);
    this.#counters.update(`netem ${id}`, sent);
  }

  async #readDelayLine(id: string): Promise<void> {
    const held = await this.#delayLines
      .get(id)
      ?.count()
      .catch(() => undefined);
    if (held === undefined) return;
    const delayed = held.flatMap(({ source, port, ...counts }) => {
      const from = this.#sessions().find(({ host }) => host.addresses.includes(source))?.id;
      return readings(from && keyOf({ from, to: id }), port, counts);
    });
    this.#counters.update(`delay line ${id}`, delayed);
  }

  async #applyTo(session: HostSession): Promise<void> {
    const { id } = session;
    const usesNetem = this.#method === 'netem';
    const incoming = this.#peers(session, (from) => ({ from, to: id }));
    const sent = usesNetem ? this.#peers(session, (to) => ({ from: id, to })) : [];
    const outgoing = sent
      .filter(({ shape }) => needsQueue(shape))
      .map((peer) => ({ ...peer, shape: { ...peer.shape, loss: 0 } }));
    const queued = usesNetem ? [] : incoming.filter(({ shape }) => needsQueue(shape));
    const former = this.#applied.get(id) ?? NOTHING;
    if (JSON.stringify(former) === JSON.stringify({ incoming, outgoing })) return;
    await this.read(session);
    try {
      if (queued.length > 0) await (await this.#delayLine(session)).set(queued);
      else
        await this.#delayLines
          .get(id)
          ?.set([])
          .catch(() => undefined);
    } catch (cause) {
      // The delay line exits with its container, so a failure is ignored if the namespace is gone.
      if ((await session.run(':')) !== undefined) throw cause;
    }
    // Replace the qdisc only if its settings have changed, because replacing it drops the packets that it holds.
    const keepsNetem = JSON.stringify(former.outgoing) === JSON.stringify(outgoing);
    const netem = keepsNetem ? '' : netemScript(outgoing, this.#sparedPorts);
    // Record the shapes first, so that a script that fails halfway is undone when its shape is removed.
    this.#applied.set(id, { incoming, outgoing });
    this.#counters.carry(`rules ${id}`);
    if (!keepsNetem) this.#counters.carry(`netem ${id}`);
    await session
      .run(`${shapeScript(incoming, this.#sparedPorts, !usesNetem)}\n${netem}`)
      .catch((cause: unknown) => {
        if (incoming.length + outgoing.length === 0) this.#applied.set(id, former);
        throw cause;
      });
  }

  #peers(session: HostSession, linkWith: (peer: string) => Link): ShapedPeer[] {
    return this.#sessions().flatMap(({ id, host: { addresses } }) => {
      if (id === session.id || addresses.length === 0) return [];
      const [link, all] = [linkWith(id), [...this.#shapes.values()]];
      const named = all.flatMap(({ links }) => links).filter((each) => keyOf(each) === keyOf(link));
      // `sort` puts undefined, which stands for all other ports, last.
      return [...new Set(named.map(({ port }) => port))].sort().map((port) => {
        const shapes = all.filter(({ links }) => covers(links, { ...link, port })).map(({ shape }) => shape);
        return { link: keyOf(link), port, addresses, shape: combineShapes(shapes) };
      });
    });
  }

  async #delayLine({ id, host }: HostSession): Promise<DelayLine> {
    if (this.#delayLines.get(id)?.ended === true) await this.#closeDelayLine(id);
    const line = this.#delayLines.get(id) ?? new DelayLine(host);
    this.#delayLines.set(id, line);
    return line;
  }

  async #closeDelayLine(id: string): Promise<void> {
    const line = this.#delayLines.get(id);
    this.#delayLines.delete(id);
    this.#counters.carry(`delay line ${id}`);
    await line?.close();
  }

  /** Chooses the method by trying the same commands that a fault will use. */
  async #chooseMethod(): Promise<string | undefined> {
    const noNetem = await this.#tryEverywhere(async (session) => {
      const peers = this.#sessions().flatMap((other) => (other === session ? [] : other.host.addresses));
      const links = [{ addresses: peers.length > 0 ? peers : session.host.addresses, shape: TRIAL }];
      await this.#tryRules(session, { ...TRIAL, loss: 0 }, false);
      await session.run(`for name in tc ip; do command -v $name >/dev/null || { echo $name is not installed; false; }; done
trap unshape EXIT\n${netemScript(links, this.#sparedPorts)}`);
    });
    const noDelayLine =
      noNetem &&
      (await this.#tryEverywhere(async (session) => {
        await session.run('command -v perl >/dev/null || { echo perl is not installed; false; }');
        await (await this.#delayLine(session)).set([]);
        await this.#tryRules(session, { ...TRIAL, loss: 0 }, true);
      }));
    if (noDelayLine !== undefined)
      return `packets can be delayed neither by netem (${noNetem}) nor by a netfilter queue (${noDelayLine}); where the nodes run: ${INSTALL}`;
    this.#method = noNetem === undefined ? 'netem' : 'delay line';
    return undefined;
  }

  /** Tests for support by adding rules that match no packet to the current rules. They stay until the next change. */
  async #tryRules(session: HostSession, shape: CombinedShape, queues: boolean): Promise<void> {
    const { incoming } = this.#applied.get(session.id) ?? NOTHING;
    await this.read(session);
    const peers = [...incoming, { addresses: NO_NODE, shape }];
    await session.run(shapeScript(peers, this.#sparedPorts, queues || this.#method === 'delay line'));
    this.#counters.carry(`rules ${session.id}`);
  }

  /** Resolves with the first failure's message, or with undefined. */
  async #tryEverywhere(attempt: (session: HostSession) => Promise<void>): Promise<string | undefined> {
    return await settleAll(this.#live.map(attempt)).then(
      () => undefined,
      (error: unknown) => messageOf(error).replaceAll('\n', ' '),
    );
  }

  async #readAll(): Promise<void> {
    await settleAll(this.#live.map((session) => this.read(session)));
  }

  #totals(links: readonly PortLink[]): Totals {
    const keys = [...new Set(links.map((link) => counterKey(keyOf(link), link.port)))];
    const total = (count: Count): number =>
      keys.reduce((sum, key) => sum + this.#counters.total(key, count), 0);
    return Object.fromEntries(COUNTS.map((count) => [count, total(count)])) as Totals;
  }
}

function counterKey(link: string, port: number | undefined): string {
  return port === undefined ? link : `${link}:${port}`;
}

/** The packets of a port also count for their whole link. */
function readings(
  link: string | undefined,
  port: number | undefined,
  counts: Partial<Totals>,
): Reading<Count>[] {
  if (link === undefined) return [];
  return [...new Set([link, counterKey(link, port)])].flatMap((key) =>
    Object.entries(counts).map(([count, value]): Reading<Count> => [key, count as Count, value]),
  );
}
