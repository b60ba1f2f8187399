import type { GeneratorContext } from '../../generators/generator.ts';
import type { FaultRecord, HistoryEvent, NoteRecord } from '../../history/event.ts';
import { hasEffect } from '../../history/fault-record.ts';
import type { Standby } from './standby.ts';

type Faults = NonNullable<GeneratorContext['faults']>;

/** Follows the faults and the leader of a run for its generators, and releases the clients that stand by for a failover. */
export class FaultFollower {
  faults: Faults = { begun: 0, ended: 0, kills: 0, isInjecting: false };
  /** The description of the fault that began last. */
  latest: string | undefined;
  readonly #active = new Map<string, FaultRecord>();
  readonly #standby: Standby | undefined;
  readonly #onChange: (faults: Faults) => void;

  /** `standby`: set if the system elects its leader. */
  constructor(standby: Standby | undefined, onChange: (faults: Faults) => void) {
    this.#standby = standby;
    this.#onChange = onChange;
    onChange(this.faults);
  }

  /** Announces that a fault is being injected. The history will show that fault only once it has taken effect. */
  expect(): void {
    this.#change({ isInjecting: true });
  }

  observe(event: HistoryEvent): void {
    if (event.process !== 'nemesis') return;
    if (event.f === 'note') {
      const { kind, node } = event.value as NoteRecord;
      return kind === 'leader' && node !== undefined ? this.#noteLeader(node) : undefined;
    }
    const active = this.#active;
    const { id, status, description } = event.value as FaultRecord;
    let { begun, kills } = this.faults;
    if (event.f === 'stop') {
      this.#standby?.releaseAll();
      if (active.delete(id) && hasEffect(event.value, 'stops')) kills++;
    } else if (status !== 'skipped' && !active.has(id)) {
      active.set(id, event.value as FaultRecord);
      this.latest = description;
      begun++;
    }
    const hasSteps = [...active.values()].some(
      (one) => hasEffect(one, 'restarts') || hasEffect(one, 'interrupts-recovery'),
    );
    this.#change({ begun, ended: begun - active.size, kills, hasSteps, isInjecting: false });
  }

  #noteLeader(leader: string): void {
    if (this.#standby === undefined || leader === this.faults.leader) return;
    this.#change({ leader });
    this.#standby.release(leader);
  }

  #change(change: Partial<Faults>): void {
    this.faults = { ...this.faults, ...change };
    this.#onChange(this.faults);
  }
}
