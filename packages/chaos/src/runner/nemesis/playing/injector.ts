import { ChaosError, messageOf } from '../../../errors.ts';
import { definedOf } from '../../../util/defined-of.ts';
import { pauseFor } from '../../../util/pause-for.ts';
import { EnvironmentWrapper } from '../../environment/environment-wrapper.ts';
import type { Environment } from '../../environment/environment.ts';
import type { Effect } from '../../history/effects.ts';
import type { FaultRecord, NoteRecord } from '../../history/event.ts';
import { clockFindings } from '../faults/clock/clock-coverage.ts';
import { Cuts } from '../faults/network/cuts.ts';
import { callFault, findUnsupported } from '../interface/call-fault.ts';
import type { FaultToPlay } from '../interface/fault-plan.ts';
import { asPlanned, type Fault, type FaultContext, type FaultState } from '../interface/fault.ts';
import { indeterminate, type Evidence, type Measured } from '../interface/injection.ts';
import type { LiveRun } from '../interface/nemesis.ts';
import { awaitGuess, chooseNode } from '../interface/nodes.ts';
import { isOfNetwork, mayRestart } from '../planning/occupancy.ts';
import { EffectWatch } from './effect-watch.ts';

/** Receives the records of a nemesis; a `Recorder` implements it. */
export interface FaultSink {
  startFault(fault: FaultRecord): void;
  stopFault(fault: FaultRecord): void;
  note(note: NoteRecord): void;
}

export interface InjectorOptions {
  readonly environment: Environment;
  /** The faults that the plan names. */
  readonly faults: readonly Fault[];
  readonly sink: FaultSink;
  /** Whether a fault prefers a node that no other active fault has hit. Default false. */
  readonly spreads?: boolean;
  readonly run?: LiveRun | undefined;
  /** Milliseconds since the moment that the plan's times count from. */
  readonly elapsedMs: () => number;
  /** The deadline of each call of a fault. Default 60,000. */
  readonly callTimeoutMs?: number | undefined;
  /** When aborted, no further fault begins and active ones are undone. */
  readonly signal: AbortSignal;
  /** Resolves after `milliseconds`, or when the signal is aborted. */
  readonly wait?: (milliseconds: number, signal: AbortSignal) => Promise<void>;
}

export type FaultHead = Pick<FaultRecord, 'id' | 'kind' | 'nodes' | 'description' | 'colour' | 'reach'>;

export interface ActiveFault {
  readonly planned: FaultToPlay;
  readonly fault: Fault;
  readonly state: FaultState;
  readonly context: FaultContext;
  readonly head: FaultHead;
  effects: readonly Effect[];
  /** When the fault took effect, relative to the start of the plan. */
  begunMs?: number;
  injectMs?: number;
  /** Set if `start` failed. The fault then does not count, whatever is observed later. */
  failure?: string;
  /** The fault's evidence, which is kept in case a second attempt to stop the fault is needed. */
  seen?: Evidence;
}

/** Takes faults through `prepare`, `start`, `evidence` and `stop`, and records the start and the end of each. */
export class Injector {
  /** The faults that were injected and have ended. */
  readonly ended: FaultRecord[] = [];
  readonly #options: InjectorOptions;
  readonly #cuts: Cuts;
  readonly #active = new Map<string, ActiveFault>();
  /** The ids of the faults that were in force together with another. */
  readonly #overlapped = new Set<string>();
  /** The kinds whose `prepare` has found that they cannot be injected here. */
  readonly #unfit = new Set<string>();
  /** The kinds that are not injected, each with the reason. */
  #unsupported = new Map<string, string>();
  /** The first call of a fault that timed out. It may still act at any time, so the run is inconclusive. */
  #hang: ChaosError | undefined;

  constructor(options: InjectorOptions) {
    this.#options = options;
    this.#cuts = Cuts.of(options.environment);
  }

  get active(): ActiveFault[] {
    return [...this.#active.values()];
  }

  faultOf({ action }: FaultToPlay): Fault | undefined {
    return asPlanned(this.#options.faults, action);
  }

  /** Finds out which of these faults cannot be injected. */
  async check(planned: readonly FaultToPlay[]): Promise<void> {
    const faults = this.#options.faults.filter(({ name }) =>
      planned.some(({ action }) => action.kind === name),
    );
    this.#unsupported = await findUnsupported(faults, this.#options.environment, this.#options.callTimeoutMs);
  }

  /** Whether another attempt at this fault could succeed. */
  mayWork({ action: { kind } }: FaultToPlay): boolean {
    return !this.#unfit.has(kind) && !this.#unsupported.has(kind);
  }

  /** Waits until a fault has taken its last step. If the steps hang, the fault has no evidence. */
  async finishSteps(active: ActiveFault): Promise<void> {
    const { fault, state } = active;
    await this.#call(fault, 'finishSteps', () => fault.finishSteps?.(state)).catch(
      (cause: unknown) => (active.failure ??= messageOf(cause)),
    );
  }

  async healAll(): Promise<void> {
    const failures: unknown[] = [];
    for (const active of this.active) await this.stop(active).catch((cause) => failures.push(cause));
    await this.#options.environment.cut([]).catch((cause: unknown) => failures.push(cause));
    if (failures.length > 0)
      throw new AggregateError(
        failures,
        `some faults could not be healed: ${failures.map(messageOf).join('; ')}`,
      );
    if (this.#hang !== undefined) throw this.#hang;
  }

  /** `onPrepared` is called just before the injection. */
  async start(planned: FaultToPlay, onPrepared: (head: FaultHead) => void): Promise<void> {
    const { sink, elapsedMs } = this.#options;
    const { id, action } = planned;
    const fault = this.faultOf(planned);
    const unsupported = this.#unsupported.get(action.kind);
    if (fault === undefined || unsupported !== undefined)
      return this.skip(planned, unsupported ?? 'there is no such kind of fault');
    let begins = (): void => undefined;
    const context = this.#contextOf(id, fault, () => begins());
    let state: FaultState;
    try {
      state = checkState(await this.#call(fault, 'prepare', () => fault.prepare(action, context)));
    } catch (cause) {
      if (hasCode(cause, 'fault_unsupported')) this.#unfit.add(action.kind);
      return this.skip(planned, messageOf(cause));
    }
    const { name: kind, colour, reach, effects } = fault;
    const head = {
      id,
      kind,
      nodes: [...state.nodes],
      description: state.description,
      ...definedOf({ colour, reach }),
    };
    const active: ActiveFault = {
      planned,
      fault,
      state,
      context,
      head,
      effects: effects ?? [],
    };
    this.#active.set(id, active);
    if (this.#active.size > 1) for (const each of this.#active.keys()) this.#overlapped.add(each);
    if (this.#cuts.any && mayRestart(fault)) await this.#cuts.saveCounters();
    // The start of a fault is recorded once it is in force; its evidence is recorded with its end.
    const begin = performance.now();
    const watch = effects === undefined ? new EffectWatch(context.environment) : undefined;
    const record = (status: FaultRecord['status'], reason: string): void => {
      active.effects = watch?.on(head.nodes) ?? active.effects;
      if (active.injectMs !== undefined) return;
      active.begunMs = elapsedMs();
      sink.startFault({ ...head, effects: active.effects, status, reason });
      active.injectMs = Math.round(performance.now() - begin);
    };
    begins = () => record('indeterminate', 'no effect was observed');
    onPrepared(head);
    try {
      await this.#call(fault, 'start', () => fault.start(state, context));
      begins();
    } catch (cause) {
      const reason = (active.failure = messageOf(cause));
      const isRefused = hasCode(cause, 'fault_refused');
      record(isRefused ? 'skipped' : 'indeterminate', reason);
      if (isRefused && this.#active.delete(id)) sink.stopFault({ ...head, status: 'skipped', reason });
    } finally {
      watch?.close();
    }
  }

  skip({ id, action }: FaultToPlay, reason: string): void {
    recordSkipped(this.#options.sink, id, action.kind, reason);
  }

  #contextOf(id: string, { effects }: Fault, begins: () => void): FaultContext {
    const { environment, signal, run, wait = pauseFor, spreads = false } = this.#options;
    const busy = (): string[] =>
      [...this.#active.values()].flatMap(({ fault, head }) =>
        spreads && head.id !== id && !isOfNetwork(fault) ? head.nodes : [],
      );
    return {
      id,
      environment: effects === undefined ? EnvironmentWrapper.of(environment).environment : environment,
      signal,
      begins,
      choose: async (target) => {
        // Do not wait while another fault is active: no leader may appear, and that fault would last too long.
        if (target.prefer === 'leader' && this.active.length === 0)
          await awaitGuess(environment, { signal, wait: (milliseconds) => wait(milliseconds, signal) });
        return await chooseNode(environment, target, busy());
      },
      run,
      overlapped: () => this.#overlapped.has(id),
      wait: (milliseconds) => wait(milliseconds, signal),
    };
  }

  /**
   * Collects the evidence of a fault and undoes the fault. `held` contains the player's measurements from the time in
   * which it held the fault.
   */
  async stop(active: ActiveFault, held: Measured = {}): Promise<void> {
    const { sink } = this.#options;
    const { fault, state, context, head, failure, injectMs = 0 } = active;
    const seen = (active.seen ??=
      failure === undefined
        ? await this.#call(fault, 'evidence', () => fault.evidence(state, context)).catch(noEvidence)
        : indeterminate(failure));
    const begin = performance.now();
    const undo = async (): Promise<void> => {
      await this.#call(fault, 'stop', () => fault.stop(state, context));
      if (this.#cuts.any && (mayRestart(fault) || active.effects.includes('stops'))) await this.#cuts.apply();
    };
    await undo().catch((cause: Error) => (cause === this.#hang ? Promise.reject(cause) : undo()));
    this.#active.delete(head.id);
    const undoMs = Math.round(performance.now() - begin);
    const setsClocks = fault.facilities?.includes('clock') === true;
    const record = {
      ...head,
      effects: active.effects,
      ...seen,
      findings: { ...seen.findings, ...(setsClocks && clockFindings(context.environment)) },
      measured: { ...seen.measured, ...seen.findings, ...held, injectMs, undoMs },
    };
    this.ended.push(record);
    sink.stopFault(record);
    const leftOver = await callFault(fault, 'leftOver', this.#options.callTimeoutMs, () =>
      fault.leftOver?.(state, context),
    ).catch(messageOf);
    if (leftOver === undefined) return;
    sink.note({ kind: 'phase', description: `after the end of ${head.kind}: ${leftOver}` });
  }

  async #call<Result>(fault: Fault, name: keyof Fault, act: () => Result | Promise<Result>): Promise<Result> {
    try {
      return await callFault(fault, name, this.#options.callTimeoutMs, act);
    } catch (cause) {
      if (hasCode(cause, 'bad_test')) {
        this.#hang ??= cause;
        this.#unsupported.set(fault.name, cause.message);
      }
      throw cause;
    }
  }
}

export function recordSkipped(sink: FaultSink, id: string, kind: string, reason: string): void {
  const record = { id, kind, nodes: [], description: kind, status: 'skipped', reason } as const;
  sink.startFault(record);
  sink.stopFault(record);
}

/**
 * Validates the state that a fault has returned. The fault may be written in untyped JavaScript, and an invalid state
 * would make the history unreadable.
 */
function checkState(state: FaultState): FaultState {
  const { nodes, description } = (state ?? {}) as Partial<Record<keyof FaultState, unknown>>;
  if (
    Array.isArray(nodes) &&
    nodes.every((node) => typeof node === 'string') &&
    typeof description === 'string'
  )
    return state;
  throw new ChaosError('fault_unsupported', 'prepare() must return { nodes, description }');
}

function hasCode(cause: unknown, code: ChaosError['code']): cause is ChaosError {
  return cause instanceof ChaosError && cause.code === code;
}

function noEvidence(cause: unknown): Evidence {
  return indeterminate(messageOf(cause));
}
