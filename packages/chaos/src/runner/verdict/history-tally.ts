import {
  isCheckedApart,
  type FaultRecord,
  type HistoryEvent,
  type NemesisEvent,
  type OperationEvent,
} from '../history/event.ts';
import { phaseOf } from '../compat/stored/phases.ts';
import { noteOf, type Phase, type RunEnd, type RunStart } from '../history/run-notes.ts';
import { isWrite } from '../history/writes.ts';
import { DEFAULT_READS } from '../workloads/workload.ts';
import type { Counts, Results } from './results.ts';
import { Availability } from './rules/availability.ts';
import { Comparison } from './rules/comparison.ts';
import { Liveness, type WriteOutcome } from './rules/liveness.ts';
import { NodeService } from './rules/node-service.ts';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

/** Errors may contain ids, so only this many different ones are counted for each function. */
const MAX_ERRORS = 200;

/** What the verdict needs to know of a history besides its checks. It holds no completed operation. */
export class HistoryTally {
  /** Faults and notes. */
  readonly nemesisEvents: NemesisEvent[] = [];
  readonly liveness = new Liveness();
  readonly availability = new Availability();
  readonly service = new NodeService();
  readonly comparison = new Comparison();
  /** The phases that have begun. */
  readonly phases = new Set<Phase>();
  /** The index and time of the last event. */
  last = { index: -1, time: 0 };
  /** The number of events: of all, and of those that belong into `history.jsonl`. */
  readonly events = { all: 0, main: 0 };
  /** The number of operations that were invoked, including the reads that compare the nodes. */
  invocations = 0;
  /** What the history says of its run; missing in that of an older release. */
  run: RunStart | undefined;
  end: RunEnd | undefined;
  /** When the first write was acknowledged. */
  firstWriteAt: number | undefined;
  hasFinal = false;
  readonly #counts = new Map<string, Mutable<Counts>>();
  readonly #errors = new Map<string, Map<string, number>>();
  readonly #open = new Map<number, OperationEvent>();
  /** When each fault was healed, until a write has been taken since. */
  readonly #healed = new Map<string, number>();
  readonly #recoveryMs = new Map<string, number>();
  /** The functions that have answered true, so that false is a refusal. */
  readonly #conditional = new Set(['cas', 'acquire']);
  #hasWrites = false;
  #finalNodes: readonly string[] | undefined;

  observe(event: HistoryEvent): void {
    this.last = { index: event.index, time: event.time };
    this.events.all++;
    if (!isCheckedApart(event)) this.events.main++;
    if (event.process === 'nemesis') return this.#observeNemesis(event);
    if (event.type === 'invoke') {
      this.invocations++;
      this.#open.set(event.process, event);
      return this.availability.invoke(event);
    }
    const invocation = this.#open.get(event.process) ?? event;
    this.#open.delete(event.process);
    if (invocation.comparison !== undefined)
      return this.comparison.add(invocation, event, this.run?.options !== undefined);
    count(this.#counts, event.f, event.type);
    if (event.error !== undefined) this.#countError(event.f, event.error);
    this.#observeOutcome(invocation, event);
  }

  /** How the operations of the workload ended, in all and by function. What never ended counts as `info`. */
  operations(): Results['operations'] {
    const all = new Map([...this.#counts].map(([f, counts]) => [f, { ...counts }]));
    for (const { f, comparison } of this.#open.values()) if (comparison === undefined) count(all, f, 'info');
    const sum = (type: keyof Counts): number =>
      [...all.values()].reduce((total, counts) => total + counts[type], 0);
    return { ok: sum('ok'), fail: sum('fail'), info: sum('info'), byFunction: Object.fromEntries(all) };
  }

  mostCommonError(f: string): string | undefined {
    return [...(this.#errors.get(f) ?? [])].sort(([, a], [, b]) => b - a)[0]?.[0];
  }

  /** From each heal to the first write that was taken and was invoked after it. */
  recoveries(windows: Results['faults']['windows']): Results['recoveries'] {
    return windows
      .filter(({ status, to }) => status !== 'skipped' && to !== null)
      .map(({ id, kind }) => ({ faultId: id, kind, milliseconds: this.#recoveryMs.get(id) ?? null }));
  }

  /** The nodes that must serve reads in the end. */
  readers(): string[] {
    return this.service.readers().filter((node) => this.#finalNodes?.includes(node) ?? true);
  }

  /** The nodes that must take writes in the end. */
  writers(): string[] {
    return this.service.alike('write').filter((node) => this.#finalNodes?.includes(node) ?? true);
  }

  /** The nodes that must serve reads again after the faults, and that have answered no comparison of the final reads. */
  silentReaders(): string[] {
    if (this.run?.waived.includes('convergence') === true) return [];
    const { answered } = this.comparison.nodes;
    const readers = this.readers();
    return this.service.alike('read').filter((node) => readers.includes(node) && !answered.includes(node));
  }

  /** Whether a longer quiet phase could add nothing to the rule `liveness`. */
  isRecovered(): boolean {
    const pending = [...this.#open.values()].filter(
      (one) => one.request === undefined && isWrite(one, this.run?.reads ?? DEFAULT_READS),
    );
    return this.liveness.isRecovered(this.writers(), this.silentReaders(), pending);
  }

  #observeNemesis(event: NemesisEvent): void {
    this.nemesisEvents.push(event);
    const { id, status } = event.value as FaultRecord;
    if (event.f === 'start' && status !== 'skipped') {
      this.service.noteFault();
      this.availability.startFault(event.value as FaultRecord, event.time);
    }
    if (event.f === 'stop') this.availability.stopFault(event.value as FaultRecord, event.time);
    if (event.f === 'stop' && status !== 'skipped') {
      this.#healed.set(id, event.time);
      this.liveness.healedAt = event.time;
    }
    const phase = phaseOf(event);
    if (phase === undefined) return;
    const { run = this.run, end = this.end, nodes = this.#finalNodes } = noteOf(event) ?? {};
    [this.run, this.end, this.#finalNodes] = [run, end, nodes];
    this.phases.add(phase);
    this.liveness.recoveryMs = run?.recoveryMs ?? 0;
    if (phase === 'quiet') this.liveness.quietAt = event.time;
    if (phase === 'final reads') this.liveness.quietUntil = event.time;
  }

  #observeOutcome(invocation: OperationEvent, event: OperationEvent): void {
    const writes = isWrite(invocation, this.run?.reads ?? DEFAULT_READS);
    const outcome = this.#outcomeOf(event);
    this.#hasWrites ||= writes;
    this.availability.complete(invocation, event, writes);
    this.hasFinal ||= event.final === true;
    if (invocation.node !== undefined && this.phases.has('main'))
      this.service.add(invocation.node, writes ? 'write' : 'read', event.type === 'ok');
    // The final dequeues of a queue say nothing of whether it takes new elements.
    if (writes && event.final !== true) this.liveness.add(invocation, outcome, event.error);
    if (!writes && event.final !== true) this.liveness.addRead(invocation, event);
    if (writes && invocation.node !== undefined) this.liveness.triedAt = event.time;
    if (writes && outcome === 'taken') this.firstWriteAt ??= event.time;
    // A workload that only reads has nothing else to show a recovery by.
    if (outcome === 'taken' && (writes || !this.#hasWrites)) this.#recover(invocation.time, event.time);
  }

  #outcomeOf({ type, f, value, answer }: OperationEvent): WriteOutcome {
    if (type !== 'ok') return 'failed';
    if (value === true) this.#conditional.add(f);
    const isRefused =
      (value === false && this.#conditional.has(f)) ||
      (value === null && f === 'dequeue') ||
      (answer?.did === 'txn' && !answer.succeeded);
    return isRefused ? 'refused' : 'taken';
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

function count(all: Map<string, Mutable<Counts>>, f: string, type: keyof Counts): void {
  const counts = all.get(f) ?? { ok: 0, fail: 0, info: 0 };
  all.set(f, counts);
  counts[type]++;
}
