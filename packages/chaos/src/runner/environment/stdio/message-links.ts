import type { Random } from '../../../util/random.ts';
import type { LinkShape, ShapedTraffic, TrafficControl } from '../controls/network/traffic.ts';
import type { Link, LinkTraffic } from '../environment.ts';
import { keyOf } from '../link-key.ts';

export const LATENCY_DISTRIBUTIONS = ['constant', 'uniform', 'exponential'] as const;

export interface Latency {
  readonly meanMs: number;
  readonly distribution: (typeof LATENCY_DISTRIBUTIONS)[number];
}

interface LinkState {
  arrived: number;
  lost: number;
  isCut: boolean;
}

interface Shaping {
  readonly links: ReadonlySet<string>;
  readonly shape: LinkShape;
  readonly counts: Record<'packets' | 'bytes' | 'dropped' | 'duplicated' | 'delayed' | 'delayedMs', number>;
}

/** Decides what happens to each message between two nodes: its latency, and the cuts and shapes of faults. */
export class MessageLinks implements TrafficControl {
  readonly #latency: Latency;
  readonly #random: Random;
  readonly #shapings = new Map<string, Shaping>();
  /** By sender and receiver, since the cuts last changed. */
  readonly #states = new Map<string, Map<string, LinkState>>();

  constructor(latency: Latency, random: Random) {
    this.#latency = latency;
    this.#random = random;
  }

  /** Whether every message that is sent now arrives at once and only once, unless its link is cut. */
  get isInstant(): boolean {
    return this.#latency.meanMs === 0 && this.#shapings.size === 0;
  }

  /** The delay of each copy of a message; none if it is lost. */
  drawDelays(link: Link, bytes: number): number[] {
    const random = this.#random;
    let delays = [this.#drawLatency()];
    for (const { links, shape, counts } of this.#shapings.values()) {
      if (!links.has(keyOf(link))) continue;
      const { loss = 0, duplication = 0, delayMs = 0, jitterMs = 0 } = shape;
      counts.packets++;
      counts.bytes += bytes;
      if (random.chance(loss)) {
        counts.dropped++;
        return [];
      }
      const addedMs = Math.max(0, delayMs + jitterMs * (2 * random.fraction() - 1));
      if (duplication > 0) {
        // Only the copy is late, like a retransmission.
        if (!random.chance(duplication)) continue;
        counts.duplicated++;
        delays.push(this.#drawLatency() + addedMs);
      } else if (addedMs > 0) {
        counts.delayed++;
        counts.delayedMs += addedMs;
        delays = delays.map((one) => one + addedMs);
      }
    }
    return delays;
  }

  /** Counts a message that is due, and tells whether it gets through. */
  pass(from: string, to: string, bytes: number): boolean {
    const state = this.#stateOf(from, to);
    if (state.isCut) state.lost += bytes;
    else state.arrived += bytes;
    return !state.isCut;
  }

  isCut({ from, to }: Link): boolean {
    return this.#stateOf(from, to).isCut;
  }

  async cut(links: readonly Link[]): Promise<void> {
    this.#states.clear();
    for (const { from, to } of links) this.#stateOf(from, to).isCut = true;
  }

  async witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    const traffic = new Map<string, LinkTraffic>();
    for (const [from, states] of this.#states)
      for (const [to, { arrived, lost }] of states) traffic.set(keyOf({ from, to }), { arrived, lost });
    return traffic;
  }

  async unsupported({ bitsPerSecond }: LinkShape): Promise<string | undefined> {
    return bitsPerSecond === undefined
      ? undefined
      : 'bandwidth cannot be limited for messages on standard streams';
  }

  async shape(id: string, links: readonly Link[], shape: LinkShape): Promise<void> {
    const counts = { packets: 0, bytes: 0, dropped: 0, duplicated: 0, delayed: 0, delayedMs: 0 };
    this.#shapings.set(id, { links: new Set(links.map(keyOf)), shape, counts });
  }

  async measure(id: string): Promise<ShapedTraffic> {
    const shaping = this.#shapings.get(id);
    if (shaping === undefined)
      throw new RangeError(`expected the id of a shape that is in force, found ${id}`);
    return { method: undefined, throttled: 0, overflowed: 0, ...shaping.counts };
  }

  async unshape(id: string): Promise<void> {
    this.#shapings.delete(id);
  }

  #drawLatency(): number {
    const { meanMs, distribution } = this.#latency;
    if (distribution === 'constant') return meanMs;
    const draw = this.#random.fraction();
    return meanMs * (distribution === 'uniform' ? 2 * draw : -Math.log(1 - draw));
  }

  #stateOf(from: string, to: string): LinkState {
    let states = this.#states.get(from);
    if (states === undefined) this.#states.set(from, (states = new Map<string, LinkState>()));
    let state = states.get(to);
    if (state === undefined) states.set(to, (state = { arrived: 0, lost: 0, isCut: false }));
    return state;
  }
}
