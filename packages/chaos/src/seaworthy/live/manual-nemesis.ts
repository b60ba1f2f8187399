import type { Cancel, Clock, Random } from '@seaworthy/core';
import { z } from 'zod';

import type { Environment, Link } from '../../runner/environment/environment.ts';
import type { CheckedLoad } from './checked-load.ts';

const node = z.string().min(1).max(64);

/** A command from the page: inject a fault, or heal. */
export const faultCommandSchema = z.discriminatedUnion('do', [
  z.strictObject({ do: z.enum(['stop', 'start', 'freeze', 'thaw']), node }),
  /** Partitions these nodes from all others. */
  z.strictObject({ do: z.literal('cut-off'), nodes: z.array(node).min(1) }),
  /** Drops the traffic from `from` to `to`, and in the other direction too if `both`. */
  z.strictObject({ do: z.literal('cut'), from: node, to: node, both: z.boolean().optional() }),
  z.strictObject({ do: z.literal('clock'), node, offsetMs: z.number().min(-86_400_000).max(86_400_000) }),
  z.strictObject({ do: z.literal('disk'), node, fault: z.enum(['slow', 'full']) }),
  /** Switches clients to serializable reads, which may be stale. */
  z.strictObject({ do: z.literal('read-copies'), on: z.boolean() }),
  z.strictObject({ do: z.literal('heal') }),
  /** Heals all faults and resets the verdict. */
  z.strictObject({ do: z.literal('begin-anew') }),
  /** Turns random faults on or off. */
  z.strictObject({ do: z.literal('blow'), on: z.boolean() }),
]);
export type FaultCommand = z.infer<typeof faultCommandSchema>;

export interface FaultState {
  readonly stopped: readonly string[];
  readonly frozen: readonly string[];
  readonly cut: readonly Link[];
  readonly clocks: readonly string[];
  /** Nodes with a slow or a full disk; null if the environment has no disk faults. */
  readonly disks: readonly string[] | null;
  /** Whether clients use serializable reads. */
  readonly usesStaleReads: boolean;
  /** Whether random faults are on. */
  readonly hasRandomFaults: boolean;
}

export interface ManualNemesisOptions {
  readonly environment: Environment;
  readonly load: Pick<CheckedLoad, 'usesStaleReads' | 'resetVerdict'>;
  readonly clock: Clock;
  readonly random: Random;
  /** Called with a description of each applied command, and the faults after it. */
  readonly onApplied: (text: string, state: FaultState) => void;
}

/** How long a random fault lasts, and the pause after it. */
const FAULT_MS = 5_000;
const QUIET_MS = 4_000;
const SKEW_MS = 60_000;
/** The delay of each write to a slow disk. */
const SLOW_MS = 150;

/**
 * A nemesis that the user controls: injects faults on command, and tracks them so that they can be healed.
 */
export class ManualNemesis {
  readonly #environment: Environment;
  readonly #stopped = new Set<string>();
  readonly #paused = new Set<string>();
  readonly #clocks = new Set<string>();
  readonly #disks = new Set<string>();
  #cut: readonly Link[] = [];
  /** The latest command; commands run one at a time, in order. */
  #last: Promise<void> = Promise.resolve();
  /** Set while random faults are on. */
  #cancel: Cancel | null = null;
  readonly #options: ManualNemesisOptions;

  constructor(options: ManualNemesisOptions) {
    this.#options = options;
    this.#environment = options.environment;
  }

  get state(): FaultState {
    return {
      stopped: [...this.#stopped].sort(),
      frozen: [...this.#paused].sort(),
      cut: this.#cut,
      clocks: [...this.#clocks].sort(),
      disks: this.#environment.setDisk === undefined ? null : [...this.#disks].sort(),
      usesStaleReads: this.#options.load.usesStaleReads,
      hasRandomFaults: this.#cancel !== null,
    };
  }

  /** Stops injecting random faults. */
  end(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  /** Resolves when the command has been applied. */
  async apply(wanted: FaultCommand): Promise<void> {
    const done = this.#last.then(async () => {
      await this.#apply(wanted);
      this.#options.onApplied(describeCommand(wanted), this.state);
    });
    this.#last = done.catch(() => undefined);
    await done;
  }

  async #apply(wanted: FaultCommand): Promise<void> {
    const environment = this.#environment;
    switch (wanted.do) {
      case 'stop':
        await this.#resume(wanted.node);
        await environment.kill(wanted.node);
        this.#stopped.add(wanted.node);
        return;
      case 'start':
        if (this.#stopped.delete(wanted.node)) await environment.restart(wanted.node);
        return;
      case 'freeze':
        if (this.#stopped.has(wanted.node)) return;
        await environment.pause(wanted.node);
        this.#paused.add(wanted.node);
        return;
      case 'thaw':
        return await this.#resume(wanted.node);
      case 'cut-off': {
        const inside = new Set(wanted.nodes);
        const names = environment.nodes.map(({ id }) => id);
        const apart = names.flatMap((from) => names.map((to) => ({ from, to })));
        return await this.#cutLinks(apart.filter(({ from, to }) => inside.has(from) !== inside.has(to)));
      }
      case 'cut':
        return await this.#cutLinks([
          ...this.#cut,
          { from: wanted.from, to: wanted.to },
          ...(wanted.both === true ? [{ from: wanted.to, to: wanted.from }] : []),
        ]);
      case 'clock':
        await environment.setClock(wanted.node, { offsetMs: wanted.offsetMs, rate: 1, clocks: 'wall' });
        this.#clocks.add(wanted.node);
        return;
      case 'disk':
        if (environment.setDisk === undefined)
          throw new Error(`the ${environment.name} environment has no disk faults`);
        await environment.setDisk(
          wanted.node,
          wanted.fault === 'full' ? { isFull: true } : { delayMs: SLOW_MS },
        );
        this.#disks.add(wanted.node);
        return;
      case 'read-copies':
        this.#options.load.usesStaleReads = wanted.on;
        return;
      case 'heal':
        return await this.#heal();
      case 'begin-anew':
        await this.#heal();
        return this.#options.load.resetVerdict();
      case 'blow':
        this.end();
        if (wanted.on) this.#scheduleRandomFault(0, false);
        return;
    }
  }

  /** After `afterMs`, heals the active fault or injects a new one, and schedules the next step. */
  #scheduleRandomFault(afterMs: number, isFaultActive: boolean): void {
    this.#cancel = this.#options.clock.schedule(afterMs, () => {
      const next: FaultCommand = isFaultActive ? { do: 'heal' } : this.#draw();
      const goOn = (): void => {
        if (this.#cancel !== null)
          this.#scheduleRandomFault(isFaultActive ? QUIET_MS : FAULT_MS, !isFaultActive);
      };
      // Continue even if the fault could not be applied; the next step heals it anyway.
      void this.apply(next).then(goOn, goOn);
    });
  }

  /** A random fault that the cluster must tolerate. */
  #draw(): FaultCommand {
    const names = this.#environment.nodes.map(({ id }) => id);
    const below = (end: number): number => this.#options.random.uint32() % Math.max(1, end);
    const first = below(names.length);
    const [one = '', other = ''] = [names[first], names[(first + 1) % names.length]];
    const faults: readonly FaultCommand[] = [
      { do: 'stop', node: one },
      { do: 'freeze', node: one },
      { do: 'cut-off', nodes: names.length > 4 ? [one, other] : [one] },
      { do: 'cut', from: one, to: other },
      { do: 'clock', node: one, offsetMs: SKEW_MS },
      ...(this.#environment.setDisk === undefined ? [] : [{ do: 'disk', node: one, fault: 'slow' } as const]),
    ];
    return faults[below(faults.length)] ?? { do: 'heal' };
  }

  async #resume(frozen: string): Promise<void> {
    if (this.#paused.delete(frozen)) await this.#environment.resume(frozen);
  }

  async #cutLinks(links: readonly Link[]): Promise<void> {
    await this.#environment.cut(links);
    this.#cut = links;
  }

  async #heal(): Promise<void> {
    this.#options.load.usesStaleReads = false;
    await this.#cutLinks([]);
    for (const each of [...this.#paused]) await this.#resume(each);
    for (const each of [...this.#stopped]) await this.#apply({ do: 'start', node: each });
    for (const each of [...this.#disks]) {
      await this.#environment.setDisk?.(each, null);
      this.#disks.delete(each);
    }
    for (const each of [...this.#clocks]) {
      await this.#environment.resetClock(each);
      this.#clocks.delete(each);
    }
  }
}

function describeCommand(done: FaultCommand): string {
  switch (done.do) {
    case 'stop':
      return `killed ${done.node}`;
    case 'start':
      return `started ${done.node}`;
    case 'freeze':
      return `paused ${done.node}`;
    case 'thaw':
      return `resumed ${done.node}`;
    case 'cut-off':
      return `isolated ${done.nodes.join(' and ')}`;
    case 'cut':
      return `cut the link from ${done.from} to ${done.to}${done.both === true ? ' in both directions' : ''}`;
    case 'clock':
      return `skewed the clock of ${done.node} by ${done.offsetMs / 1_000} s`;
    case 'disk':
      return done.fault === 'full' ? `filled the disk of ${done.node}` : `made the disk of ${done.node} slow`;
    case 'read-copies':
      return done.on ? 'turned stale reads on' : 'turned stale reads off';
    case 'heal':
      return 'healed everything';
    case 'begin-anew':
      return 'healed everything and reset the verdict';
    case 'blow':
      return done.on ? 'random faults started' : 'random faults stopped';
  }
}
