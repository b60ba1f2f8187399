// Plays a plan of faults against a running cluster. A step that is late delays the later ones. After the plan, what has
// not taken effect is tried again, and a run without a time limit goes on until its goals are met.
import { pauseFor } from '../../util/pause-for.ts';
import { hasEffect } from '../compat/stored/fault-names.ts';
import { reachesMajority } from '../history/effects.ts';
import type { ScheduledFault } from './fault-plan.ts';
import type { Fault } from './fault.ts';
import { Injector, type InjectorOptions } from './injector.ts';
import { targetsOf } from './nodes.ts';
import { isPartition, showsNoTraffic } from './partition-evidence.ts';
import { laterTurn } from './turns.ts';

export interface RunnerOptions extends InjectorOptions {
  readonly plan: readonly ScheduledFault[];
  /** The kinds that are left out if they turn out not to fit the system. */
  readonly implied?: readonly string[];
  /** How often a kind that was refused or left no evidence is tried again after the plan. Default 0. */
  readonly repeats?: number;
  /** A fault that could not end by this time is skipped. Default: there is no such time. */
  readonly untilMs?: number;
  /** Milliseconds since the moment that the plan's times count from. Default: since this call. */
  readonly elapsedMs?: () => number;
}

/**
 * Injects each planned fault when it is due, verifies its effect, and undoes it. A fault that cannot be
 * injected is recorded and does not end the run. All faults are undone before this settles; it rejects only
 * if that fails, or if a function of a fault did not return.
 */
export async function runNemesis(options: RunnerOptions): Promise<void> {
  const begin = performance.now();
  const injector = new Injector(options);
  try {
    await new PlanPlayer({ elapsedMs: () => performance.now() - begin, ...options }, injector).run();
  } finally {
    await injector.healAll();
  }
}

/** Between the end of a fault and the next one, at the least. */
const QUIET_MS = 1000;

interface ScheduleEntry {
  readonly atMs: number;
  readonly fault: ScheduledFault;
  readonly what: 'start' | 'stop';
}

type PlayerOptions = RunnerOptions & Required<Pick<RunnerOptions, 'elapsedMs'>>;

class PlanPlayer {
  readonly #options: PlayerOptions;
  readonly #injector: Injector;
  /** By the id of a planned fault: how often it was tried. */
  readonly #attempts = new Map<string, number>();
  #quietUntilMs = 0;
  #serves = true;
  #isAbandoned = false;

  constructor(options: PlayerOptions, injector: Injector) {
    this.#options = options;
    this.#injector = injector;
  }

  async run(): Promise<void> {
    const { plan, faults, repeats = 0 } = this.#options;
    await this.#injector.check(faults.filter(({ name }) => plan.some(({ action }) => action.kind === name)));
    await this.#play(plan);
    const fitting = this.#leaveOutUnfit();
    for (let repeat = 1; repeat <= repeats; repeat++) {
      await this.#repeatKinds(fitting, repeat);
      await this.#repeatForGoals(fitting);
    }
    await this.#repeatForOperations(fitting);
  }

  get #isOver(): boolean {
    return this.#options.signal.aborted || this.#isAbandoned;
  }

  /** Faults on the links do not fit nodes that never talk to each other. Returns the rest of the plan. */
  #leaveOutUnfit(): readonly ScheduledFault[] {
    const { plan, implied = [], feedback } = this.#options;
    const { ended } = this.#injector;
    const cuts = ended.filter(isPartition);
    const isTested = ended.some(({ status }) => status === 'installed');
    if (!isTested || cuts.length === 0 || !cuts.every(showsNoTraffic)) return plan;
    const ofLinks = ended.filter(
      (fault) => hasEffect(fault, 'cuts-links') || hasEffect(fault, 'degrades-links'),
    );
    const kinds = implied.filter((name) => ofLinks.some(({ kind }) => kind === name));
    feedback?.leaveOut(kinds.map((kind) => ({ kind, reason: 'the nodes sent each other nothing' })));
    return plan.filter(({ action }) => !kinds.includes(action.kind));
  }

  async #repeatKinds(plan: readonly ScheduledFault[], repeat: number): Promise<void> {
    for (const fault of new Map(plan.map((each) => [each.action.kind, each])).values()) {
      if (fault.isOptional === true || this.#injector.isSettled(fault.action.kind)) continue;
      await this.#repeat({
        ...fault,
        action: laterTurn(fault.action, targetsOf(this.#options.environment), repeat),
      });
    }
  }

  /** A kind that never took effect would not meet its goal either. */
  async #repeatForGoals(plan: readonly ScheduledFault[]): Promise<void> {
    for (const fault of plan.filter((each) => each.goal !== undefined && this.#hasWorked(each)))
      if (this.#options.feedback?.unmetGoals().includes(fault.goal ?? '') === true) await this.#repeat(fault);
  }

  /** Operations without faults would prove little. */
  async #repeatForOperations(plan: readonly ScheduledFault[]): Promise<void> {
    const { feedback, elapsedMs } = this.#options;
    const mild = plan.filter((fault) => this.#hasWorked(fault) && this.#faultOf(fault)?.isSlow !== true);
    for (let at = 0; mild.length > 0 && !this.#isOver && feedback?.lacksOperations() === true; at++) {
      const fault = mild[at % mild.length] as ScheduledFault;
      await this.#repeat(fault, elapsedMs() + fault.stopMs - fault.startMs);
    }
  }

  async #repeat(fault: ScheduledFault, startMs = this.#options.elapsedMs()): Promise<void> {
    const attempt = (this.#attempts.get(fault.id) ?? 1) + 1;
    this.#attempts.set(fault.id, attempt);
    await this.#play([
      { ...fault, id: `${fault.id}.${attempt}`, startMs, stopMs: startMs + fault.stopMs - fault.startMs },
    ]);
  }

  #hasWorked({ action }: ScheduledFault): boolean {
    return this.#injector.ended.some(({ kind, status }) => kind === action.kind && status === 'installed');
  }

  #faultOf({ action }: ScheduledFault): Fault | undefined {
    return this.#options.faults.find(({ name }) => name === action.kind);
  }

  /**
   * The player waits for a write before and after each fault on a majority, so that the next one hits a system under load. If
   * none comes and the test did not ask for the fault, the plan ends: by design, the system may wait for an operator.
   */
  async #awaitServiceAround(fault: ScheduledFault): Promise<void> {
    const { feedback } = this.#options;
    if (feedback === undefined || !this.#serves || !reachesMajority(this.#faultOf(fault) ?? {})) return;
    this.#serves = await feedback.awaitService();
    this.#isAbandoned = !this.#serves && fault.isOptional === true && feedback.mayNeedOperator();
  }

  async #end(fault: ScheduledFault): Promise<void> {
    const { feedback } = this.#options;
    await this.#injector.end(fault.id);
    await this.#awaitServiceAround(fault);
    this.#quietUntilMs = this.#options.elapsedMs() + QUIET_MS;
    const description = this.#injector.ended.at(-1)?.description ?? fault.id;
    if (this.#isAbandoned) feedback?.needsOperator(description);
    // A later restart or election would repair a node that is stuck, and so hide it.
    else if (this.#injector.active.length === 0)
      this.#isAbandoned = (await feedback?.awaitRecovery(description)) === false;
  }

  async #play(plan: readonly ScheduledFault[]): Promise<void> {
    const { signal, wait = pauseFor, elapsedMs, untilMs = Infinity } = this.#options;
    const entries = plan
      .flatMap((fault): ScheduleEntry[] => [
        { atMs: fault.startMs, fault, what: 'start' },
        { atMs: fault.stopMs, fault, what: 'stop' },
      ])
      .sort((a, b) => a.atMs - b.atMs || (a.what === 'stop' ? -1 : 1));
    // A slow step delays the later ones: each fault keeps its length, a quiet period before it, and its distance from
    // the start of those that it overlaps.
    const begunMs = new Map<string, number>();
    for (const { atMs, fault, what } of entries) {
      if (this.#isOver) return;
      if (what === 'stop' && !this.#injector.active.includes(fault)) continue;
      const lengthMs = fault.stopMs - fault.startMs;
      const afterOthersMs = this.#injector.active.map(
        (planned) => (begunMs.get(planned.id) ?? 0) + atMs - planned.startMs,
      );
      const earliestMs =
        what === 'start'
          ? Math.max(this.#quietUntilMs, ...afterOthersMs)
          : (begunMs.get(fault.id) ?? 0) + lengthMs;
      const restMs = Math.max(atMs, earliestMs) - elapsedMs();
      if (restMs > 0) await wait(restMs, signal);
      if (what === 'start') await this.#awaitServiceAround(fault);
      if (this.#isOver) return;
      if (what === 'start') {
        // The length counts from when the fault is in force, since a busy machine takes seconds to inject it.
        const onBegin = (): void => void begunMs.set(fault.id, elapsedMs());
        if (elapsedMs() + lengthMs <= untilMs) await this.#injector.start(fault, onBegin);
        else this.#injector.skip(fault, 'earlier faults took too long');
        // The system may accept a moment later a change that it has just refused.
        if (!this.#injector.active.includes(fault)) this.#quietUntilMs = elapsedMs() + QUIET_MS;
      } else {
        await this.#end(fault);
      }
    }
  }
}
