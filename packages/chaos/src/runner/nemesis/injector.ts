import { ChaosError, messageOf } from '../../errors.ts';
import { definedOf } from '../../util/defined-of.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { EnvironmentWrapper } from '../environment/environment-wrapper.ts';
import type { Environment } from '../environment/environment.ts';
import { isTolerated, type Effect } from '../history/effects.ts';
import type { FaultRecord, NoteRecord } from '../history/event.ts';
import { callFault, findUnsupported } from './call-fault.ts';
import { Cuts } from './cuts.ts';
import { EffectWatch } from './effect-watch.ts';
import type { FailoverWatch, Hold } from './failover.ts';
import type { ScheduledFault } from './fault-plan.ts';
import type { Fault, FaultContext, FaultState } from './fault.ts';
import { indeterminate, type Evidence, type Measured } from './injection.ts';
import type { RunFeedback } from './nemesis.ts';
import { awaitAnswers, chooseNode } from './nodes.ts';
import { isOfNetwork, mayRestart } from './occupancy.ts';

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
  /** Whether a fault prefers a node that no other fault holds. Default false. */
  readonly spreads?: boolean;
  /** The node that claimed leadership last. */
  readonly leader?: () => string | undefined;
  /** Holds faults until a failover was seen. Default: each lasts as planned. */
  readonly failover?: FailoverWatch | undefined;
  /** Whether the fault after a kill waits until the nodes answer again. Default false. */
  readonly awaitsRestart?: boolean;
  readonly feedback?: RunFeedback | undefined;
  /** Called just before a fault is injected. */
  readonly beforeFault?: (() => void) | undefined;
  /** The deadline of each call of a fault. Default 60,000. */
  readonly callTimeoutMs?: number | undefined;
  /** When aborted, no further fault begins and active ones are undone. */
  readonly signal: AbortSignal;
  /** Resolves after `milliseconds`, or when the signal is aborted. */
  readonly wait?: (milliseconds: number, signal: AbortSignal) => Promise<void>;
}

type FaultHead = Pick<FaultRecord, 'id' | 'kind' | 'nodes' | 'description' | 'colour' | 'reach'>;

interface ActiveFault {
  readonly planned: ScheduledFault;
  readonly fault: Fault;
  readonly state: FaultState;
  readonly context: FaultContext;
  readonly head: FaultHead;
  readonly hold: Hold | undefined;
  effects: readonly Effect[];
  held?: Measured;
  injectMs?: number;
  /** Set if the start failed: nothing that is seen later makes the fault count. */
  failure?: string;
  /** Kept for a second attempt to stop the fault. */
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
  /** The kinds that took effect, or that cannot be injected here: another attempt would be of no use. */
  readonly #settledKinds = new Set<string>();
  /** The kinds that are not injected, each with the reason. */
  #unsupported = new Map<string, string>();
  /** The first call of a fault that timed out. It may still act at any time, so the run is inconclusive. */
  #hang: ChaosError | undefined;
  #awaitsRestart: boolean;
  /** Whether a node was restarted, perhaps during another fault, and has not been waited for. */
  #hasRestarted = false;
  #awaitsService = true;

  constructor(options: InjectorOptions) {
    this.#options = options;
    this.#awaitsRestart = options.awaitsRestart ?? false;
    this.#cuts = Cuts.of(options.environment);
  }

  get active(): ScheduledFault[] {
    return [...this.#active.values()].map(({ planned }) => planned);
  }

  /** Finds out which of these faults cannot be injected. */
  async check(faults: readonly Fault[]): Promise<void> {
    this.#unsupported = await findUnsupported(faults, this.#options.environment, this.#options.callTimeoutMs);
  }

  isSettled(kind: string): boolean {
    return this.#settledKinds.has(kind) || this.#unsupported.has(kind);
  }

  /** Holds a fault for as long as the system needs to react, and then undoes it. */
  async end(id: string): Promise<void> {
    const active = this.#active.get(id);
    if (active === undefined) return;
    await this.#hold(active);
    await this.#stop(id);
    await this.#awaitRestart(active);
  }

  async healAll(): Promise<void> {
    const failures: unknown[] = [];
    for (const id of [...this.#active.keys()]) await this.#stop(id).catch((cause) => failures.push(cause));
    await this.#options.environment.cut([]).catch((cause: unknown) => failures.push(cause));
    if (failures.length > 0)
      throw new AggregateError(failures, `not repaired: ${failures.map(messageOf).join('; ')}`);
    if (this.#hang !== undefined) throw this.#hang;
  }

  /** `onBegin` is called once the fault is in force. */
  async start(planned: ScheduledFault, onBegin: () => void): Promise<void> {
    const { faults, sink } = this.#options;
    const { id, action } = planned;
    const fault = faults.find(({ name }) => name === action.kind);
    const unsupported = this.#unsupported.get(action.kind);
    if (fault === undefined || unsupported !== undefined)
      return this.skip(planned, unsupported ?? 'there is no such kind of fault');
    let begins = (): void => undefined;
    const context = this.#contextOf(id, fault, () => begins());
    let state: FaultState;
    try {
      state = checkState(await this.#call(fault, 'prepare', () => fault.prepare(action, context)));
    } catch (cause) {
      if (hasCode(cause, 'fault_unsupported')) this.#settledKinds.add(action.kind);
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
      hold: this.#options.failover?.expect(head),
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
      onBegin();
      sink.startFault({ ...head, effects: active.effects, status, reason });
      active.injectMs = Math.round(performance.now() - begin);
    };
    begins = () => record('indeterminate', 'no effect was observed');
    this.#options.beforeFault?.();
    try {
      await this.#call(fault, 'start', () => fault.start(state, context));
      begins();
    } catch (cause) {
      const reason = (active.failure = messageOf(cause));
      if (!hasCode(cause, 'fault_refused')) return record('indeterminate', reason);
      this.#active.delete(id);
      record('skipped', reason);
      sink.stopFault({ ...head, status: 'skipped', reason });
    } finally {
      watch?.close();
    }
  }

  skip({ id, action: { kind } }: ScheduledFault, reason: string): void {
    const record = { id, kind, nodes: [], description: kind, status: 'skipped', reason } as const;
    this.#options.sink.startFault(record);
    this.#options.sink.stopFault(record);
  }

  #contextOf(id: string, { effects }: Fault, begins: () => void): FaultContext {
    const { environment, signal, feedback, wait = pauseFor, spreads = false } = this.#options;
    const latestLeader = (): string | undefined => this.#options.leader?.();
    const busy = (): string[] =>
      [...this.#active.values()].flatMap(({ fault, head }) =>
        spreads && head.id !== id && !isOfNetwork(fault) ? head.nodes : [],
      );
    return {
      id,
      environment: effects === undefined ? EnvironmentWrapper.of(environment).environment : environment,
      signal,
      begins,
      choose: (target) => chooseNode(environment, target, busy(), latestLeader()),
      latestLeader,
      awaitWrite: feedback && ((timeoutMs) => feedback.awaitWrite(timeoutMs)),
      clients: feedback?.clients,
      overlapped: () => this.#overlapped.has(id),
      wait: (milliseconds) => wait(milliseconds, signal),
    };
  }

  /** Another fault in force may have left the other nodes without a majority, so that no failover can come. */
  async #hold(active: ActiveFault): Promise<void> {
    const { feedback } = this.#options;
    const { hold, context, effects, head, failure } = active;
    if (failure !== undefined || this.#active.size > 1) return;
    active.held = (await hold?.(context, effects)) ?? {};
    const mustServe = feedback !== undefined && isTolerated({ ...head, effects }, feedback.tolerates);
    if (mustServe && this.#awaitsService && !context.overlapped())
      this.#awaitsService = await feedback.awaitService();
  }

  /**
   * A server may need much longer to start than the gap between two faults, and the next ones would then hit a cluster
   * that has no majority and nothing to lose. A node that stays down is waited for only once.
   */
  async #awaitRestart({ effects, context }: ActiveFault): Promise<void> {
    this.#hasRestarted ||= effects.includes('stops') || effects.includes('shuts-down');
    if (!this.#awaitsRestart || !this.#hasRestarted || this.#active.size > 0) return;
    this.#hasRestarted = false;
    this.#awaitsRestart = (await awaitAnswers(context)) === undefined;
  }

  async #stop(id: string): Promise<void> {
    const { sink } = this.#options;
    const active = this.#active.get(id);
    if (active === undefined) return;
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
    this.#active.delete(id);
    const undoMs = Math.round(performance.now() - begin);
    if (seen.status === 'installed') this.#settledKinds.add(head.kind);
    const record = {
      ...head,
      effects: active.effects,
      ...seen,
      measured: { ...seen.measured, ...active.held, injectMs, undoMs },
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

/** A fault may come from JavaScript, and the history must stay readable. */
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
