import { reachesMajority } from '../history/effects.ts';
import type { FaultRecord, NemesisEvent, OperationEvent } from '../history/event.ts';
import { hasEffect } from '../history/fault-record.ts';
import type { RunnerStalls } from '../history/runner-stalls.ts';

/** An operation that ends more than this long after a fault no longer counts towards that fault's impact. */
const LONGEST_OPERATION_NS = 60e9;

/** A fault with its times; `to` is null until it is healed. */
export type FaultWindow = FaultRecord & { readonly from: number; readonly to: number | null };

/** How the clients' operations fared from the start of one fault on. */
interface Impact {
  /** The operations that overlapped the fault, and how many of them succeeded. */
  operations: number;
  ok: number;
  /** The time from the heal to the end of the first accepted write that was invoked after the heal. */
  recoveryMs: number | null;
}

/** The faults of a run, each with its times and what the clients got meanwhile. */
export class FaultWindows {
  /** By the id of each fault that was injected. */
  readonly impacts = new Map<string, Impact>();
  /** When the last fault ended; 0 without faults. */
  healedAt = 0;
  readonly #windows = new Map<string, FaultWindow>();
  /** The faults whose impact may still change, each with its end. */
  readonly #open = new Map<Impact, Pick<NemesisEvent, 'index' | 'time'> | null>();

  readonly #stalls: RunnerStalls;

  constructor(stalls: RunnerStalls) {
    this.#stalls = stalls;
  }

  /** In the order in which they began. */
  get all(): FaultWindow[] {
    return [...this.#windows.values()];
  }

  get active(): FaultWindow[] {
    return this.all.filter(({ to }) => to === null);
  }

  get hasBegun(): boolean {
    return this.impacts.size > 0;
  }

  get(id: string): FaultWindow | undefined {
    return this.#windows.get(id);
  }

  get installed(): FaultWindow[] {
    return this.all.filter(({ status }) => status === 'installed');
  }

  get latestOfMajority(): FaultWindow | undefined {
    return this.all.findLast(reachesMajority);
  }

  /**
   * Whether the system has recovered by itself from a stop of all its nodes that came before the latest fault on a
   * majority.
   */
  get hasSurvivedTotalOutage(): boolean {
    const { from = Infinity } = this.latestOfMajority ?? {};
    return this.installed.some((one) => one.from < from && hasEffect(one, 'stops') && one.reach === 'all');
  }

  observe(event: NemesisEvent, fault: FaultRecord): void {
    const { time } = event;
    const isSkipped = fault.status === 'skipped';
    if (event.f === 'start') {
      this.#windows.set(fault.id, { ...fault, from: time, to: isSkipped ? time : null });
      if (isSkipped) return;
      const impact = { operations: 0, ok: 0, recoveryMs: null };
      this.impacts.set(fault.id, impact);
      return void this.#open.set(impact, null);
    }
    if (!isSkipped) this.healedAt = time;
    const [started, impact] = [this.#windows.get(fault.id), this.impacts.get(fault.id)];
    if (impact !== undefined) this.#open.set(impact, event);
    if (started === undefined) return;
    // What was measured while the fault lasted is often known only at its end.
    const { reason, ...ended } = { ...started, ...fault, from: started.from, to: time };
    // The `reason` of an initially indeterminate fault is dropped once its effect has been observed.
    const keepsReason = reason !== undefined && (ended.status !== 'installed' || fault.reason !== undefined);
    this.#windows.set(fault.id, keepsReason ? { ...ended, reason } : ended);
  }

  /**
   * Counts an operation for each fault that it overlapped. That includes an operation that began before the fault,
   * since a pause may block every client in such an operation. If a series of refusals is what shows the recovery,
   * `refusingSince` is the time at which that series began.
   */
  add(
    invocation: OperationEvent,
    { type, time }: OperationEvent,
    showsRecovery: boolean,
    refusingSince = 0,
  ): void {
    for (const [impact, end] of this.#open)
      if (end === null || invocation.index < end.index) {
        impact.operations++;
        if (type === 'ok') impact.ok++;
      } else if (showsRecovery) {
        impact.recoveryMs ??= this.#stalls.runningMs(
          end.time,
          refusingSince > end.time ? refusingSince : time,
        );
        if (time - end.time > LONGEST_OPERATION_NS) this.#open.delete(impact);
      }
  }
}
