// Some workloads keep data that only their final reads would look at again, so a loss would become visible long after
// its cause. Between two faults, the clients therefore read such keys again. These _rechecks_ never decide a verdict,
// since a read may be stale. The final reads prove a loss, and the rechecks only show when it became visible. In a run
// that stops at the first violation, a write that stays missing also ends the faults, so that the final reads come at
// once. Before a rollback, every such key is read, because the final reads will meet only the first version.
//
// A read may repair what it looks for, as in a store with read repair. Every second key is therefore never rechecked.
import { strict as assert } from 'node:assert';

import { pauseFor } from '../../../util/pause-for.ts';
import { formatDuration } from '../../../util/temporal.ts';
import type { ConvergenceCheck } from '../../checkers/convergence-check.ts';
import type { GeneratorContext, Wait } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { RunView } from '../../view/run-view.ts';
import { builtInFinal, builtInOptions, hasOwnGenerator } from '../../workloads/built-in.ts';
import { CONVERGENCE_MS } from '../../workloads/options.ts';
import type { KeyReads, SettlingReads } from '../../workloads/until-settled.ts';
import type { Workload } from '../../workloads/workload.ts';
import { untilView } from '../setup/until-view.ts';
import { MissingWrites, type Absence } from './missing-writes.ts';
import { Patience } from './patience.ts';

/**
 * After each fault, the clients read the keys that were used since their last recheck. They also make `missing` reads
 * of keys that have missing writes, and `older` reads of the other keys, in rotation. These fixed numbers keep the cost
 * of a fault from growing with the length of the run.
 */
const READS = { missing: 16, older: 16 };
/** How many processes make rechecks at a time. The other processes continue with the workload. */
const READERS = 2;
/**
 * A read that fails or lacks a write is attempted up to this many times between two faults, so that it reaches other
 * nodes.
 */
const ATTEMPTS = 3;
/** The pause of each process between two reads while the next fault is being delayed for a missing write. */
const HELD_PAUSE_MS = 250;
/** After such a delay, the clients work for this long, so that writes are in flight when the next fault begins. */
const RESUME_MS = 1000;

export interface RecheckParts {
  readonly view: RunView;
  readonly recorder: Recorder;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

export class Rechecks {
  /**
   * Set once a write has stayed missing although the next fault was delayed for it. It becomes a reason for UNKNOWN if
   * the final reads prove no loss.
   */
  suspicion: string | undefined;
  readonly #parts: RecheckParts;
  readonly #reads: KeyReads;
  readonly #convergenceMs: number;
  readonly #check: ConvergenceCheck<unknown>;
  readonly #missing = new MissingWrites();
  /** When each key was first used, or undefined for a key that is left to the final reads. */
  readonly #firstUses = new Map<string, number | undefined>();
  /** The keys that are rechecked, beginning with the key whose last recheck is the oldest. */
  readonly #keys = new Set<string>();
  readonly #used = new Set<string>();
  /** The keys that are yet to be read, each with the number of its attempts. */
  #due = new Map<string, number>();
  /** The keys that a {@link sweep} has yet to read. */
  #unswept = new Set<string>();
  /** By process: the keys that it is reading, each with the number of its earlier attempts. */
  readonly #reading = new Map<number, readonly (readonly [string, number])[]>();
  /** The processes that leave the next read to another process. */
  readonly #resting = new Set<number>();
  #endedFaults = 0;
  /** The key that all processes read while the next fault is being delayed. */
  #held: string | undefined;
  #patience: Patience | undefined;

  private constructor(reads: KeyReads, convergenceMs: number, parts: RecheckParts) {
    this.#parts = parts;
    this.#reads = reads;
    this.#convergenceMs = convergenceMs;
    this.#check = reads.startCheck();
  }

  /**
   * Returns undefined unless the workload keeps data that needs rechecks. A test with its own generator gets no
   * rechecks, because that test decides which operations its system receives.
   */
  static of(workload: Workload, parts: RecheckParts): Rechecks | undefined {
    const { final, convergenceMs = CONVERGENCE_MS } = workload;
    const isBuiltIn =
      builtInOptions(workload) !== undefined &&
      final === builtInFinal(workload) &&
      !hasOwnGenerator(workload);
    const reads = isBuiltIn ? (final as Partial<SettlingReads> | undefined)?.rechecks : undefined;
    return reads && new Rechecks(reads, convergenceMs, parts);
  }

  /** Says how far the delay for a missing write has come. */
  describeHold(): string {
    if (this.#held === undefined || this.#patience === undefined) return 'the system is still recovering';
    return `${this.#missing.of(this.#held).length} missing, ${this.#patience.describe()}`;
  }

  get hasSuspect(): boolean {
    return this.#missing.findSuspect() !== undefined;
  }

  /** The read that a process is to make before its next operation, if there is one. */
  next(process: number, faults: NonNullable<GeneratorContext['faults']>): Operation | Wait | undefined {
    const isResting = this.#resting.delete(process);
    if (this.#held !== undefined)
      return isResting ? { waitMs: HELD_PAUSE_MS } : this.#begin(process, [[this.#held, ATTEMPTS]]);
    const { service, faults: windows } = this.#parts.view;
    const hasRecovered = faults.begun === faults.ended && service.writes.takenAt >= windows.healedAt;
    if (!hasRecovered || faults.isInjecting || isResting || this.#reading.size >= READERS) return undefined;
    if (faults.ended > this.#endedFaults) this.#chooseKeys();
    this.#endedFaults = faults.ended;
    if (this.#due.size === 0 && this.#reading.size === 0)
      for (const key of this.#unswept) this.#due.set(key, 0);
    const keys = firstOf(this.#due, this.#reads.keysPerRead);
    for (const [key] of keys) this.#due.delete(key);
    return keys.length === 0 ? undefined : this.#begin(process, keys);
  }

  /** Receives each operation of the main phase, including the rechecks. */
  observe(operation: CompletedOperation): void {
    const { process, type } = operation;
    const attempts = this.#reading.get(process);
    this.#reading.delete(process);
    if (attempts === undefined) return this.#observeOwn(operation);
    const keys = attempts.map(([key]) => key);
    if (type === 'ok') this.#missing.add(operation, keys, this.#check.lacksOf(operation));
    for (const [key, earlier] of attempts) {
      if (type === 'ok') this.#markRead(key);
      const isIntact = type === 'ok' && this.#missing.of(key).length === 0;
      if (!isIntact && earlier + 1 < ATTEMPTS) this.#due.set(key, earlier + 1);
    }
    const [attemptsOfNext = 0] = firstOf(this.#due.values(), 1);
    if (this.#held !== undefined || type !== 'ok' || attemptsOfNext > 0) this.#resting.add(process);
  }

  /**
   * Reads every key that is rechecked, and waits for each missing write as {@link hold} does. Sets {@link suspicion} if a
   * write stays missing, or a key cannot be read.
   */
  async sweep(extraMs: number): Promise<void> {
    const { recorder, view, nowMs, signal } = this.#parts;
    const unread = (this.#unswept = new Set(this.#keys));
    for (let before = Infinity; unread.size > 0 && unread.size < before;) {
      before = unread.size;
      await untilView(() => unread.size === 0, view.run?.recoveryMs ?? 0, signal, nowMs);
    }
    this.#unswept = new Set();
    for (const key of this.#missing.keys())
      if (this.suspicion === undefined && this.#missing.of(key).length > 0) await this.hold(extraMs, key);
    if (signal.aborted) return;
    if (unread.size > 0)
      this.suspicion ??= `the faults ended early, because ${unread.size} keys could not be read`;
    if (this.suspicion === undefined)
      recorder.note({ kind: 'data-intact', description: 'no read of the kept keys lacked a write' });
  }

  /**
   * Makes all clients read a suspect key, and do nothing else, until none of its writes is missing. If a write is still
   * missing after `convergenceMs` plus `extraMs` without progress, this sets {@link suspicion}. The system must have
   * recovered, and no fault may be active.
   */
  async hold(extraMs: number, key: string | undefined = this.#missing.findSuspect()): Promise<void> {
    const { recorder, view, nowMs, signal } = this.#parts;
    if (key === undefined) return;
    assert(this.#held === undefined, 'the faults are held already');
    const begin = recorder.now();
    const patience = (this.#patience = new Patience(this.#convergenceMs + extraMs, nowMs));
    // A write that one read has returned is no longer awaited, even if the next read lacks it again.
    const awaited = (): Absence[] => this.#missing.of(key).filter(({ firstAt }) => firstAt <= begin);
    const isDecided = (): boolean => {
      const { length } = awaited();
      patience.observe(length);
      return length === 0 || patience.isOver;
    };
    this.#held = key;
    await untilView(isDecided, Infinity, signal);
    // Only a read that begins after the deadline shows that the write has not arrived in time.
    const deadline = recorder.now();
    const findOverdue = (): string | undefined => awaited().find(({ lastAt }) => lastAt >= deadline)?.label;
    const isAnswered = (): boolean => awaited().length === 0 || findOverdue() !== undefined;
    await untilView(isAnswered, view.run?.recoveryMs ?? 0, signal, nowMs);
    this.#held = undefined;
    const label = findOverdue();
    if (label === undefined) return await pauseFor(RESUME_MS, signal);
    const waited = formatDuration(view.stalls.runningMs(begin, deadline));
    this.suspicion = `the faults ended early, because every read of the key ${label} lacked a write for ${waited}, although no fault was active; if the system needs that long, raise the workload's convergenceMs`;
  }

  /** Notes in the history when the writes that are still missing were first missed. */
  noteMissing(): void {
    const missing = this.#missing.describe((key) => this.#firstUses.get(key) ?? 0);
    if (missing.length === 0) return;
    const description = 'reads between the faults lacked writes that were acknowledged or seen';
    this.#parts.recorder.note({ kind: 'missing-data', description, missing });
  }

  #observeOwn(operation: CompletedOperation): void {
    this.#check.replay(operation);
    for (const key of this.#check.keysOf(operation)) {
      const firstUses = this.#firstUses;
      if (!firstUses.has(key)) firstUses.set(key, firstUses.size % 2 === 0 ? operation.time : undefined);
      if (firstUses.get(key) === undefined) continue;
      this.#keys.add(key);
      this.#used.add(key);
    }
  }

  #markRead(key: string): void {
    this.#used.delete(key);
    this.#unswept.delete(key);
    this.#keys.delete(key);
    this.#keys.add(key);
  }

  #chooseKeys(): void {
    const { keysPerRead } = this.#reads;
    const keys = [
      ...this.#missing.keys().slice(0, READS.missing * keysPerRead),
      ...firstOf(this.#keys, READS.older * keysPerRead),
      ...this.#used,
    ];
    this.#due = new Map(keys.map((key) => [key, 0]));
  }

  #begin(process: number, keys: readonly (readonly [string, number])[]): Operation {
    this.#reading.set(process, keys);
    return this.#reads.readOf(keys.map(([key]) => key));
  }
}

function firstOf<Item>(items: Iterable<Item>, count: number): Item[] {
  const first: Item[] = [];
  for (const item of items) if (first.push(item) === count) break;
  return first;
}
