import type { Environment } from '../environment/environment.ts';
import { ChaosError, messageOf } from '../errors.ts';
import type { FaultRecord, NoteRecord } from '../history/event.ts';
import { pauseFor } from '../util/pause-for.ts';
import type { Evidence, FaultHead, Injection } from './injection.ts';
import { Cuts } from './partition.ts';
import { prepare } from './prepare.ts';
import type { PlannedFault } from './schedule.ts';

/** Receives the records of a nemesis; a `Recorder` implements it. */
export interface FaultSink {
  startFault(fault: FaultRecord): void;
  stopFault(fault: FaultRecord): void;
  note(note: NoteRecord): void;
}

export interface NemesisOptions {
  readonly environment: Environment;
  readonly plan: readonly PlannedFault[];
  readonly sink: FaultSink;
  /** When aborted, no further fault begins and active ones are undone. */
  readonly signal: AbortSignal;
  /** How often a kind that was refused or left no evidence is tried again after the plan. Default 0. */
  readonly repeats?: number;
  /** A fault that could not end by this time is skipped. Default: there is no such time. */
  readonly untilMs?: number;
  /** Milliseconds since the moment that the plan's times count from. Default: since this call. */
  readonly elapsedMs?: () => number;
  /** Resolves after `milliseconds`, or when the signal is aborted. */
  readonly wait?: (milliseconds: number, signal: AbortSignal) => Promise<void>;
}

/**
 * Injects each planned fault when it is due, verifies its effect, and undoes it. A fault that cannot be
 * injected is recorded and does not end the run. All faults are undone before this settles; it rejects only
 * if that fails.
 */
export async function runNemesis(options: NemesisOptions): Promise<void> {
  const begin = performance.now();
  const nemesis = new NemesisRunner({
    ...options,
    repeats: options.repeats ?? 0,
    untilMs: options.untilMs ?? Infinity,
    elapsedMs: options.elapsedMs ?? (() => performance.now() - begin),
    wait: options.wait ?? pauseFor,
  });
  try {
    await nemesis.run();
  } finally {
    await nemesis.healAll();
  }
}

/** Between the end of a fault and the next one, at the least. */
const QUIET_MS = 1000;

interface ScheduleEntry {
  readonly atMs: number;
  readonly fault: PlannedFault;
  readonly what: 'start' | 'stop';
}

interface ActiveFault {
  readonly injection: Injection;
  readonly record: FaultRecord;
  /** Set if the injection failed: nothing that is seen later makes it count. */
  readonly hasFailed?: boolean;
}

class NemesisRunner {
  readonly #options: Required<NemesisOptions>;
  readonly #cuts: Cuts;
  readonly #active = new Map<string, ActiveFault>();
  /** The kinds that took effect, or that cannot be injected here: another attempt would be of no use. */
  readonly #settledKinds = new Set<string>();
  #quietUntilMs = 0;

  constructor(options: Required<NemesisOptions>) {
    this.#options = options;
    this.#cuts = new Cuts(options.environment);
  }

  async run(): Promise<void> {
    const { plan, repeats, signal, elapsedMs } = this.#options;
    await this.#play(plan);
    const lastOfEachKind = new Map(plan.map((fault) => [fault.action.kind, fault]));
    for (let attempt = 2; attempt <= repeats + 1; attempt++) {
      for (const { id, startMs, stopMs, action } of lastOfEachKind.values()) {
        if (signal.aborted) return;
        if (this.#settledKinds.has(action.kind)) continue;
        const nowMs = elapsedMs();
        await this.#play([
          { id: `${id}.${attempt}`, startMs: nowMs, stopMs: nowMs + stopMs - startMs, action },
        ]);
      }
    }
  }

  async #play(plan: readonly PlannedFault[]): Promise<void> {
    const { signal, wait, elapsedMs, untilMs } = this.#options;
    const entries = plan
      .flatMap((fault): ScheduleEntry[] => [
        { atMs: fault.startMs, fault, what: 'start' },
        { atMs: fault.stopMs, fault, what: 'stop' },
      ])
      .sort((a, b) => a.atMs - b.atMs || (a.what === 'stop' ? -1 : 1));
    // A slow step delays the later ones: each fault keeps its length and a quiet period before it.
    const begunMs = new Map<string, number>();
    for (const { atMs, fault, what } of entries) {
      if (what === 'stop' && !this.#active.has(fault.id)) continue;
      const lengthMs = fault.stopMs - fault.startMs;
      const earliestMs = what === 'start' ? this.#quietUntilMs : (begunMs.get(fault.id) ?? 0) + lengthMs;
      const restMs = Math.max(atMs, earliestMs) - elapsedMs();
      if (restMs > 0) await wait(restMs, signal);
      if (signal.aborted) return;
      if (what === 'start') {
        begunMs.set(fault.id, elapsedMs());
        if (elapsedMs() + lengthMs <= untilMs) await this.#start(fault);
        else this.#skip(withoutNodes(fault), 'earlier faults took too long');
        // The system may accept a moment later a change that it has just refused.
        if (!this.#active.has(fault.id)) this.#quietUntilMs = elapsedMs() + QUIET_MS;
      } else {
        await this.#stop(fault.id);
        this.#quietUntilMs = elapsedMs() + QUIET_MS;
      }
    }
  }

  async healAll(): Promise<void> {
    const failures: unknown[] = [];
    for (const id of [...this.#active.keys()]) await this.#stop(id).catch((cause) => failures.push(cause));
    await this.#options.environment.cut([]).catch((cause: unknown) => failures.push(cause));
    if (failures.length > 0)
      throw new AggregateError(failures, `not repaired: ${failures.map(messageOf).join('; ')}`);
  }

  async #start(fault: PlannedFault): Promise<void> {
    const { environment, sink, signal, wait } = this.#options;
    const { id, action } = fault;
    let injection: Injection;
    try {
      injection = await prepare(fault, environment, this.#cuts, signal, wait);
    } catch (cause) {
      if (cause instanceof ChaosError && cause.code === 'fault_unsupported')
        this.#settledKinds.add(action.kind);
      return this.#skip(withoutNodes(fault), messageOf(cause));
    }
    const { nodes, description } = injection;
    const head: FaultHead = { id, kind: action.kind, nodes, description };
    for (const needed of injection.needs) {
      const capability = environment.capability(needed);
      if (capability.available) continue;
      this.#settledKinds.add(action.kind);
      return this.#skip(head, capability.reason);
    }
    const begin = performance.now();
    const unverified = { ...head, status: 'indeterminate', reason: 'no effect was observed' } as const;
    this.#active.set(id, { injection, record: unverified });
    // The start of a fault is recorded once it is in force; its evidence is recorded with its end.
    let hasBegun = false;
    const begins = (record: FaultRecord = unverified): void => {
      if (!hasBegun) sink.startFault(record);
      hasBegun = true;
    };
    try {
      await injection.inject(begins);
    } catch (cause) {
      const reason = messageOf(cause);
      if (cause instanceof ChaosError && cause.code === 'fault_refused') {
        const refused = { ...head, status: 'skipped', reason } as const;
        this.#active.delete(id);
        begins(refused);
        return sink.stopFault(refused);
      }
      const failed = { ...unverified, reason };
      this.#active.set(id, { injection, record: failed, hasFailed: true });
      return begins(failed);
    }
    const injectMs = Math.round(performance.now() - begin);
    begins();
    const evidence = await injection.verify().catch(noEvidence);
    const measured = { ...evidence.measured, injectMs };
    this.#active.set(id, { injection, record: { ...head, ...evidence, measured } });
  }

  #skip(head: FaultHead, reason: string): void {
    const record = { ...head, status: 'skipped', reason } as const;
    this.#options.sink.startFault(record);
    this.#options.sink.stopFault(record);
  }

  async #stop(id: string): Promise<void> {
    const { sink } = this.#options;
    const active = this.#active.get(id);
    if (active === undefined) return;
    const { injection, record, hasFailed = false } = active;
    const late = hasFailed ? undefined : await injection.verifyLate?.().catch(noEvidence);
    const begin = performance.now();
    await injection.undo().catch(() => injection.undo());
    this.#active.delete(id);
    const undoMs = Math.round(performance.now() - begin);
    const { kind, nodes, description } = record;
    // The late verification replaces the first one, including its reason and evidence.
    const seen = late === undefined ? record : { id, kind, nodes, description, ...late };
    if (seen.status === 'installed') this.#settledKinds.add(kind);
    sink.stopFault({ ...seen, measured: { ...record.measured, ...late?.measured, undoMs } });
    const leftOver = await injection.leftOver?.().catch(messageOf);
    if (leftOver === undefined) return;
    sink.note({ kind: 'phase', description: `after the end of ${record.kind}: ${leftOver}` });
  }
}

function noEvidence(cause: unknown): Evidence {
  return { status: 'indeterminate', reason: messageOf(cause), measured: {} };
}

/** A fault whose victims are not known. */
function withoutNodes({ id, action: { kind } }: PlannedFault): FaultHead {
  return { id, kind, nodes: [], description: kind };
}
