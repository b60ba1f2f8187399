// Applies rules and shapes to the connections through the proxies. A proxy sees streams rather than packets, so it
// imitates the effect of each fault on a TCP stream: the bytes keep their order, and a lost packet arrives late.
import type { Socket } from 'node:net';

import type { ClientBytes } from '../controls/network/client-link.ts';
import {
  covers,
  coversConnection,
  TEST,
  type LinkRule,
  type PortLink,
} from '../controls/network/link-rules.ts';
import { combineShapes, needsQueue } from '../controls/network/link-shape.ts';
import type { LinkShape, ShapedTraffic } from '../controls/network/traffic.ts';
import type { Link, LinkTraffic } from '../environment.ts';
import { keyOf } from '../link-key.ts';
import { Pipe, type Conditions, type Packet } from './pipe.ts';
import { reset } from './reset.ts';

/** The payload of a TCP segment on Ethernet. */
const SEGMENT_BYTES = 1460;
/** Linux waits at least this long before it sends a segment again, and twice as long each further time. */
const RETRANSMIT_MS = 200;
const MAX_RETRANSMIT_MS = 120_000;
/** The number of bytes that a packet filter would count for a lost connection attempt. */
const SYN_BYTES = 60;
/** The id of the rule that `cut` replaces. */
const CUT = '@cut';

interface RuleEntry extends LinkRule {
  count: number;
}

interface ShapeEntry {
  readonly links: readonly PortLink[];
  readonly shape: LinkShape;
  readonly counts: Record<'packets' | 'bytes' | 'dropped' | 'delayed' | 'delayedMs' | 'throttled', number>;
  /** For each link, when it will have finished sending its queued bytes, if the shape limits its rate. */
  readonly freeAt: Map<string, number>;
}

interface Carried {
  /** From the end that has dialled. */
  readonly link: PortLink;
  readonly sockets: readonly Socket[];
  readonly pipes: readonly Pipe[];
}

export class ImpairedLinks {
  readonly #rules = new Map<string, RuleEntry>();
  readonly #shapes = new Map<string, ShapeEntry>();
  readonly #connections = new Set<Carried>();
  readonly #bytes = new Map<string, Record<keyof ClientBytes, number>>();
  readonly #traffic = new Map<string, Record<keyof LinkTraffic, number>>();
  /** The node-side sockets of the connections whose next response will be lost. */
  #breaking = new WeakSet<Socket>();
  #changedAt = 0;

  /**
   * Carries one connection. `link` leads from the client to the port on which the node listens. `dial` connects the
   * socket `node` to that port.
   */
  carry(link: PortLink, client: Socket, node: Socket, dial: () => void): void {
    const dialOrReset = (): void => {
      const resets = [...this.#rules.values()].filter(
        ({ action, links }) => action === 'reset' && coversConnection(links, link),
      );
      for (const rule of resets) rule.count += 1;
      if (resets.length === 0) dial();
      else node.destroy(new Error('a fault resets the connection'));
    };
    this.#countLoss(link, 1, SYN_BYTES);
    const sockets = [client, node] as const;
    const pipes = [
      new Pipe(client, node, this.#conditions(link, sockets), dialOrReset),
      new Pipe(node, client, this.#conditions(reverse(link), [node, client])),
    ];
    const connection = { link, sockets, pipes };
    this.#connections.add(connection);
    for (const socket of sockets)
      socket.once(
        'close',
        () => sockets.every(({ closed }) => closed) && this.#connections.delete(connection),
      );
  }

  /** Whether the link is blocked in either direction, so that an attempt to connect gets no answer. */
  isCut(link: PortLink): boolean {
    return this.#isBlocked(link) || this.#isBlocked(reverse(link));
  }

  /** Cuts exactly these links, independently of the rules, and begins a new count of the traffic. */
  cut(links: readonly Link[]): void {
    this.#traffic.clear();
    this.addRule(CUT, { action: 'drop', links });
  }

  /**
   * The traffic since the last call of `cut`, by direction. Bytes that are held back count as lost, as their packets
   * would, and count again when they arrive.
   */
  traffic(): Record<string, LinkTraffic> {
    return Object.fromEntries(this.#traffic);
  }

  addRule(id: string, rule: LinkRule): void {
    const entry = { ...rule, count: this.countRule(id) };
    this.#rules.set(id, entry);
    if (rule.action === 'drop') return this.#changed();
    for (const connection of this.#connections) {
      if (!coversConnection(rule.links, connection.link)) continue;
      this.#connections.delete(connection);
      connection.sockets.forEach(reset);
      entry.count += 1;
    }
  }

  countRule(id: string): number {
    return this.#rules.get(id)?.count ?? 0;
  }

  removeRule(id: string): void {
    this.#rules.delete(id);
    this.#changed();
  }

  shape(id: string, links: readonly PortLink[], shape: LinkShape): void {
    const counts = { packets: 0, bytes: 0, dropped: 0, delayed: 0, delayedMs: 0, throttled: 0 };
    this.#shapes.set(id, { links, shape, counts, freeAt: new Map() });
    this.#changed();
  }

  /** Undefined for an unknown `id`. */
  measure(id: string): ShapedTraffic | undefined {
    const entry = this.#shapes.get(id);
    return (
      entry && { ...entry.counts, overflowed: 0, method: needsQueue(entry.shape) ? 'delay line' : undefined }
    );
  }

  unshape(id: string): void {
    if (this.#shapes.delete(id)) this.#changed();
  }

  breakConnections(node: string): void {
    const own = [...this.#connections].filter(({ link }) => link.to === node);
    this.#breaking = new WeakSet(own.flatMap(({ sockets }) => sockets.slice(1)));
  }

  bytes(): Record<string, ClientBytes> {
    return Object.fromEntries(this.#bytes);
  }

  #changed(): void {
    this.#changedAt = performance.now();
    this.#breaking = new WeakSet();
    for (const { freeAt } of this.#shapes.values()) freeAt.clear();
    for (const { pipes } of this.#connections) for (const pipe of pipes) pipe.reschedule();
  }

  #conditions(link: PortLink, sockets: readonly [from: Socket, to: Socket]): Conditions {
    const node = link.from === TEST ? link.to : link.from;
    const bytes = this.#bytes.get(node) ?? { sent: 0, held: 0, lost: 0 };
    this.#bytes.set(node, bytes);
    return {
      split: (chunk) => {
        bytes.sent += chunk.length;
        if (this.#breaking.has(sockets[0])) {
          bytes.lost += chunk.length;
          sockets.forEach(reset);
          return [];
        }
        const [cuts, shapes] = [this.#cutsOf(link), this.#shapesOf(link)];
        if (cuts.length + shapes.length > 0) bytes.held += chunk.length;
        const isSegmented = shapes.some(({ shape }) => (shape.bitsPerSecond ?? shape.loss) !== undefined);
        const packets = isSegmented ? segmentsOf(chunk) : [chunk];
        this.#countLoss(link, packets.length, chunk.length);
        for (const { shape, counts } of shapes) {
          if (shape.loss === 1) counts.dropped += packets.length;
          counts.packets += packets.length;
          counts.bytes += chunk.length;
        }
        return packets;
      },
      leavesAt: (packet) => (this.#isBlocked(link) ? Infinity : this.#leavesAt(link, packet)),
      arrivesAt: (leftAt) => (this.#isBlocked(link) ? Infinity : leftAt + this.#travelMs(link)),
      onDelivered: ({ sentAt, length }) => {
        this.#trafficOf(link).arrived += length;
        for (const { shape, counts } of this.#shapesOf(link)) {
          if (length === 0 || !needsQueue(shape)) continue;
          counts.delayed += 1;
          counts.delayedMs += performance.now() - sentAt;
        }
      },
    };
  }

  #countLoss(link: PortLink, packets: number, bytes: number): void {
    const cuts = this.#cutsOf(link);
    for (const cut of cuts) cut.count += packets;
    if (cuts.length > 0) this.#trafficOf(link).lost += bytes;
  }

  #trafficOf(link: Link): Record<keyof LinkTraffic, number> {
    const traffic = this.#traffic.get(keyOf(link)) ?? { arrived: 0, lost: 0 };
    this.#traffic.set(keyOf(link), traffic);
    return traffic;
  }

  #leavesAt(link: PortLink, { sentAt, length }: Packet): number {
    let leavesAt = sentAt;
    for (const { shape, counts, freeAt } of this.#shapesOf(link)) {
      if (shape.bitsPerSecond === undefined || length === 0) continue;
      const beginsAt = Math.max(sentAt, freeAt.get(keyOf(link)) ?? this.#changedAt);
      const endsAt = beginsAt + (8000 * length) / shape.bitsPerSecond;
      if (beginsAt > sentAt) counts.throttled += 1;
      freeAt.set(keyOf(link), endsAt);
      leavesAt = Math.max(leavesAt, endsAt);
    }
    return leavesAt;
  }

  #travelMs(link: PortLink): number {
    const shapes = this.#shapesOf(link);
    let lateMs = 0;
    for (const { shape, counts } of shapes)
      for (let waitMs = RETRANSMIT_MS; Math.random() < (shape.loss ?? 0); waitMs *= 2) {
        counts.dropped += 1;
        lateMs += Math.min(waitMs, MAX_RETRANSMIT_MS);
      }
    const { delayMs, jitterMs } = combineShapes(shapes.map(({ shape }) => shape));
    return lateMs + delayMs + jitterMs * (2 * Math.random() - 1);
  }

  #isBlocked(link: PortLink): boolean {
    return this.#cutsOf(link).length > 0 || this.#shapesOf(link).some(({ shape }) => shape.loss === 1);
  }

  #cutsOf(link: PortLink): RuleEntry[] {
    return [...this.#rules.values()].filter(({ action, links }) => action === 'drop' && covers(links, link));
  }

  #shapesOf(link: PortLink): ShapeEntry[] {
    return [...this.#shapes.values()].filter(({ links }) => covers(links, link));
  }
}

function reverse(link: PortLink): PortLink {
  return { ...link, from: link.to, to: link.from };
}

function segmentsOf(chunk: Buffer): Buffer[] {
  return Array.from({ length: Math.ceil(chunk.length / SEGMENT_BYTES) }, (_, index) =>
    chunk.subarray(index * SEGMENT_BYTES, (index + 1) * SEGMENT_BYTES),
  );
}
