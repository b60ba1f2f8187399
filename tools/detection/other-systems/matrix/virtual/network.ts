import type { Link, LinkTraffic } from '../../../../../packages/chaos/src/runner/environment/environment.ts';
import { keyOf } from '../../../../../packages/chaos/src/runner/environment/link-key.ts';
import type {
  LinkShape,
  ShapedTraffic,
  TrafficControl,
} from '../../../../../packages/chaos/src/runner/environment/controls/network/traffic.ts';
import type { Message } from '../server/ports.ts';
import type { Timeline } from '../../../../../packages/chaos/src/util/virtual-time/timeline.test.support.ts';

/** The size of a message without entries, and also the size of each entry, roughly as they would be in JSON. */
const BYTES = 100;
/** A throttled link drops messages that would be queued for longer than this. */
const MAX_QUEUE_MS = 1000;

type Mutable<Type> = { -readonly [Name in keyof Type]: Type[Name] };

interface Shaping {
  readonly shape: LinkShape;
  readonly counts: Mutable<ShapedTraffic>;
}

/** One direction between two nodes. */
export class Wire {
  isCut = false;
  traffic: Mutable<LinkTraffic> = { arrived: 0, lost: 0 };
  readonly shapings = new Map<string, Shaping>();
  /** When the last message arrives, and when a throttled wire is free again. */
  lastArrival = 0;
  freeAt = 0;
}

/** The links between the nodes, with the traffic counters that the runner uses as evidence that a fault took effect. */
export class Network implements TrafficControl {
  readonly #timeline: Timeline;
  readonly #random: () => number;
  readonly #wires = new Map<string, Wire>();
  readonly #shapings = new Map<string, Shaping>();

  constructor(timeline: Timeline, random: () => number) {
    this.#timeline = timeline;
    this.#random = random;
  }

  /** The time of one hop on a healthy local network. */
  hopMs(): number {
    return 0.5 + this.#random();
  }

  wire(link: Link): Wire {
    const wire = this.#wires.get(keyOf(link)) ?? new Wire();
    this.#wires.set(keyOf(link), wire);
    return wire;
  }

  /** Messages keep their order on a wire, as over TCP. */
  carry(wire: Wire, message: Message, deliver: () => void): void {
    const bytes = BYTES * (1 + (message.type === 'append' ? message.entries.length : 0));
    wire.traffic[wire.isCut ? 'lost' : 'arrived'] += bytes;
    if (wire.isCut) return;
    let delayMs = this.hopMs();
    for (const shaping of wire.shapings.values()) delayMs += this.#delayOf(wire, shaping, bytes);
    if (delayMs === Infinity) return;
    const { now } = this.#timeline;
    wire.lastArrival = Math.max(wire.lastArrival + 0.001, now + delayMs);
    this.#timeline.after(wire.lastArrival - now, deliver);
  }

  cut(links: readonly Link[]): void {
    for (const wire of this.#wires.values())
      Object.assign(wire, { isCut: false, traffic: { arrived: 0, lost: 0 } });
    for (const link of links) this.wire(link).isCut = true;
  }

  witness(): ReadonlyMap<string, LinkTraffic> {
    return new Map([...this.#wires].map(([key, { traffic }]) => [key, { ...traffic }]));
  }

  async unsupported(): Promise<undefined> {
    return undefined;
  }

  async shape(id: string, links: readonly Link[], shape: LinkShape): Promise<void> {
    await this.unshape(id);
    const zero = { packets: 0, bytes: 0, dropped: 0, delayed: 0, delayedMs: 0, throttled: 0, overflowed: 0 };
    const shaping: Shaping = { shape, counts: { method: 'delay line', ...zero } };
    this.#shapings.set(id, shaping);
    for (const link of links) this.wire(link).shapings.set(id, shaping);
  }

  async measure(id: string): Promise<ShapedTraffic> {
    return { ...(this.#shapings.get(id) as Shaping).counts };
  }

  async unshape(id: string): Promise<void> {
    for (const wire of this.#wires.values()) wire.shapings.delete(id);
  }

  /** The delay of a message, or `Infinity` if it is dropped. */
  #delayOf(wire: Wire, { shape, counts }: Shaping, bytes: number): number {
    const { delayMs = 0, jitterMs = 0, loss = 0, bitsPerSecond } = shape;
    const { now } = this.#timeline;
    const queuedMs = bitsPerSecond === undefined ? 0 : Math.max(0, wire.freeAt - now);
    counts.packets++;
    counts.bytes += bytes;
    if (queuedMs > MAX_QUEUE_MS || this.#random() < loss) {
      counts[queuedMs > MAX_QUEUE_MS ? 'overflowed' : 'dropped']++;
      return Infinity;
    }
    if (bitsPerSecond !== undefined) wire.freeAt = now + queuedMs + (8000 * bytes) / bitsPerSecond;
    if (queuedMs > 0) counts.throttled++;
    const heldMs = queuedMs + Math.max(0, delayMs + jitterMs * (2 * this.#random() - 1));
    if (heldMs > 0) counts.delayed++;
    counts.delayedMs += heldMs;
    return heldMs;
  }
}
