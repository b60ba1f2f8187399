import { endsAtTest, type PortLink } from '../../../environment/controls/network/link-rules.ts';
import type { Environment, Link } from '../../../environment/environment.ts';
import { keyOf } from '../../../environment/link-key.ts';
import { addRule, removeRule } from './link-controls.ts';
import type { PartitionTraffic, Traffic } from './partition-evidence.ts';

const byEnvironment = new WeakMap<Environment, Cuts>();

/**
 * Whether any of these links ends at the test's clients or is limited to one port. `Environment.cut` cannot cut such
 * links.
 */
export function isPartial(links: readonly PortLink[]): boolean {
  return links.some((link) => link.port !== undefined || endsAtTest(link));
}

/** Tracks the links that are currently cut by any fault, and the traffic on the links. */
export class Cuts {
  readonly #environment: Environment;
  readonly #byFault = new Map<string, readonly Link[]>();
  readonly #partial = new Map<string, readonly PortLink[]>();
  #total: Traffic = new Map();
  #recent: Traffic = new Map();
  #saved: Traffic = new Map();

  private constructor(environment: Environment) {
    this.#environment = environment;
  }

  static of(environment: Environment): Cuts {
    const cuts = byEnvironment.get(environment) ?? new Cuts(environment);
    byEnvironment.set(environment, cuts);
    return cuts;
  }

  async set(fault: string, links: readonly PortLink[]): Promise<void> {
    if (isPartial(links)) {
      this.#partial.set(fault, links);
      return await addRule(this.#environment, fault, { action: 'drop', links });
    }
    const partial = this.#partial.get(fault);
    if (partial !== undefined) {
      await removeRule(this.#environment, fault, partial);
      this.#partial.delete(fault);
      if (links.length === 0) return;
    }
    if (links.length === 0) this.#byFault.delete(fault);
    else this.#byFault.set(fault, links);
    await this.apply();
  }

  /** Applies the cuts again, since a restarted node may have lost them. */
  async apply(): Promise<void> {
    // Each cut resets the environment's counters. Counters that cannot be read must not prevent a heal.
    const recent = (await this.#read().catch(() => undefined)) ?? this.#saved;
    await this.#environment.cut(this.links());
    this.#saved = new Map();
    this.#recent = recent;
    this.#total = combine(this.#total, recent, 1);
  }

  /** Reads the traffic counters now, because a container's counters are lost when the container stops. */
  async saveCounters(): Promise<void> {
    this.#saved = (await this.#read().catch(() => undefined)) ?? this.#saved;
  }

  links(): Link[] {
    const all = [...this.#byFault.values()].flat();
    return [...new Map(all.map((link) => [keyOf(link), link])).values()];
  }

  get any(): boolean {
    return this.#byFault.size > 0;
  }

  /**
   * The traffic up to the latest change of the cuts: `before` counts from the start, `recent` from the previous change.
   */
  get past(): Pick<PartitionTraffic, 'before' | 'recent'> {
    return { before: this.#total, recent: this.#recent };
  }

  /**
   * The traffic since `before` was read from {@link Cuts.past}. Undefined if the environment does not count traffic.
   */
  async since(before: Traffic): Promise<Traffic | undefined> {
    const current = await this.#read();
    return current && combine(combine(this.#total, current, 1), before, -1);
  }

  async #read(): Promise<Traffic | undefined> {
    const current = await this.#environment.witness?.();
    if (current === undefined) return undefined;
    const highest = new Map(current);
    for (const [link, saved] of this.#saved) {
      const { arrived = 0, lost = 0 } = current.get(link) ?? {};
      highest.set(link, { arrived: Math.max(arrived, saved.arrived), lost: Math.max(lost, saved.lost) });
    }
    return highest;
  }
}

export function combine(traffic: Traffic, other: Traffic, sign: 1 | -1): Traffic {
  const result = new Map(traffic);
  for (const [link, { arrived, lost }] of other) {
    const known = result.get(link) ?? { arrived: 0, lost: 0 };
    result.set(link, { arrived: known.arrived + sign * arrived, lost: known.lost + sign * lost });
  }
  return result;
}
