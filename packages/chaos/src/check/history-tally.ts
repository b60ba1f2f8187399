import {
  isOfKeys,
  type FaultRecord,
  type HistoryEvent,
  type NemesisEvent,
  type OperationEvent,
} from '../history/event.ts';
import type { Counts, Results } from './results.ts';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** Errors may contain ids, so only this many different ones are counted for each function. */
const MAX_ERRORS = 200;

/** What the verdict needs to know of a history besides its checks. It holds no completed operation. */
export class HistoryTally {
  /** Faults and notes. */
  readonly nemesisEvents: NemesisEvent[] = [];
  /** The index and time of the last event. */
  last = { index: -1, time: 0 };
  readonly #counts = new Map<string, Mutable<Counts>>();
  readonly #errors = new Map<string, Map<string, number>>();
  readonly #open = new Map<number, OperationEvent>();
  /** When each fault was healed, until an operation has succeeded since. */
  readonly #healed = new Map<string, number>();
  readonly #recoveryMs = new Map<string, number>();

  observe(event: HistoryEvent): void {
    this.last = { index: event.index, time: event.time };
    if (event.process === 'nemesis') {
      this.nemesisEvents.push(event);
      if (event.f === 'stop') this.#healed.set((event.value as FaultRecord).id, event.time);
    } else if (event.type === 'invoke') {
      this.#open.set(event.process, event);
    } else {
      const invoked = this.#open.get(event.process)?.time ?? event.time;
      this.#open.delete(event.process);
      count(this.#counts, event.f, event.type);
      if (event.error !== undefined) this.#countError(event.f, event.error);
      if (event.type === 'ok' && needsMajority(event)) this.#recover(invoked, event.time);
    }
  }

  /** How operations ended, in all and by function. What never ended counts as `info`. */
  operations(): Results['operations'] {
    const all = new Map([...this.#counts].map(([f, counts]) => [f, { ...counts }]));
    for (const { f } of this.#open.values()) count(all, f, 'info');
    const sum = (type: keyof Counts): number =>
      [...all.values()].reduce((total, counts) => total + counts[type], 0);
    return { ok: sum('ok'), fail: sum('fail'), info: sum('info'), byFunction: Object.fromEntries(all) };
  }

  mostCommonError(f: string): string | undefined {
    return [...(this.#errors.get(f) ?? [])].sort(([, a], [, b]) => b - a)[0]?.[0];
  }

  /** From each heal to the first operation that succeeded and was invoked after it. */
  recoveries(windows: Results['faults']['windows']): Results['recoveries'] {
    return windows
      .filter(({ status, to }) => status !== 'skipped' && to !== null)
      .map(({ id, kind }) => ({ faultId: id, kind, milliseconds: this.#recoveryMs.get(id) ?? null }));
  }

  #recover(invoked: number, completed: number): void {
    for (const [id, healed] of this.#healed) {
      if (invoked < healed) continue;
      this.#healed.delete(id);
      this.#recoveryMs.set(id, (completed - healed) / 1e6);
    }
  }

  #countError(f: string, error: string): void {
    const errors = this.#errors.get(f) ?? new Map<string, number>();
    this.#errors.set(f, errors);
    if (errors.has(error) || errors.size < MAX_ERRORS) errors.set(error, (errors.get(error) ?? 0) + 1);
  }
}

/** Watches and some range reads are served by any live node, so they do not show recovery. */
function needsMajority(event: OperationEvent): boolean {
  return !isOfKeys(event) || (event.f !== 'watch' && event.f !== 'range');
}

function count(all: Map<string, Mutable<Counts>>, f: string, type: keyof Counts): void {
  const counts = all.get(f) ?? { ok: 0, fail: 0, info: 0 };
  all.set(f, counts);
  counts[type]++;
}
