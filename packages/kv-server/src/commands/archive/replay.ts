import {
  BackupError,
  entriesOf,
  type ArchivedEntry,
  type Base,
  type Damage,
  type Outline,
  type SegmentHeader,
} from '@seaworthy/client/backup';
import { logIndex, systemRandom, term } from '@seaworthy/core';

import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { SnapshotError } from '../../machine/snapshot/snapshot-records.ts';

/** The store does not look at the term of an entry, so an archive has none. */
const ANY_TERM = term(1);

/** Decides where a replay stops. Each method returns true to stop it. */
export interface Observer {
  /** Called before an entry is applied, and also for the entries that the base includes already. */
  beforeEntry?(entry: ArchivedEntry, header: SegmentHeader): boolean;
  afterSegment?(header: SegmentHeader): boolean | Promise<boolean>;
}

/** Why a replay ended. */
export type ReplayEnd = 'stopped' | 'end' | 'gap' | Damage;

/** A store that is built from a base of an archive and the entries after it. */
export class Replay {
  readonly machine: KvStateMachine;
  readonly outline: Outline;
  readonly base: Base;
  /** The last segment that was read to its end. */
  segment: SegmentHeader | null = null;
  #index: number;

  private constructor(machine: KvStateMachine, outline: Outline, base: Base) {
    this.machine = machine;
    this.outline = outline;
    this.base = base;
    this.#index = base.index;
  }

  static load(outline: Outline, base: Base): Promise<Replay | Damage> {
    return outline.line.readBase(base, outline.head.identity, async ({ chunks }) => {
      const machine = new KvStateMachine([systemRandom.uint32(), systemRandom.uint32()]);
      await machine.restore(chunks).catch((cause: unknown) => {
        throw cause instanceof SnapshotError ? new BackupError(cause.message, { cause }) : cause;
      });
      return new Replay(machine, outline, base);
    });
  }

  /** The index of the last entry that the store includes. */
  get index(): number {
    return this.#index;
  }

  /** Applies the log until the observer stops it, or until the next entry is not in the archive. */
  async run(observer: Observer): Promise<ReplayEnd> {
    const { line, lastSegment, head } = this.outline;
    let damage: Damage | null = null;
    for await (const segment of line.segments(this.base.segment + 1, lastSegment, head.identity)) {
      // The next intact segment shows whether the damaged one had entries that the base lacks.
      if ('damage' in segment) {
        damage ??= segment;
        continue;
      }
      const { header } = segment;
      if (header.after > this.#index) return damage ?? 'gap';
      damage = null;
      for (const entry of entriesOf(segment)) {
        if (observer.beforeEntry?.(entry, header) === true) return 'stopped';
        if (entry.index > this.#index) this.#apply(entry, header);
      }
      this.segment = header;
      if ((await observer.afterSegment?.(header)) === true) return 'stopped';
    }
    return damage ?? 'end';
  }

  #apply({ index, data }: ArchivedEntry, { reached }: SegmentHeader): void {
    if (data.length > 0)
      this.machine.apply([{ index: logIndex(index), term: ANY_TERM, kind: 'command', data }]);
    this.#index = index;
    if (index === reached.index && this.machine.revision !== reached.revision)
      throw new BackupError(
        `the replay has reached revision ${this.machine.revision} where the cluster had ${reached.revision}, so the log of ${this.outline.line.location} does not belong to its base`,
      );
  }
}
