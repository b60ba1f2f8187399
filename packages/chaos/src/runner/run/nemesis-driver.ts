import { once } from 'node:events';

import { ChaosError, messageOf } from '../../errors.ts';
import { pauseFor } from '../../util/pause-for.ts';
import type { Environment } from '../environment/environment.ts';
import { versionedNodes } from '../environment/versions.ts';
import type { HistoryEvent } from '../history/event.ts';
import { hasReason, type Reason } from '../history/reason.ts';
import type { Recorder } from '../history/recorder.ts';
import { FAULTS } from '../nemesis/faults/index.ts';
import type { FaultPlan, ScheduledFault } from '../nemesis/interface/fault-plan.ts';
import {
  OVERTIME_MS,
  type Nemesis,
  type NemesisContext,
  type LiveRun,
  type RunParameters,
} from '../nemesis/interface/nemesis.ts';
import { servicesOf } from '../nemesis/planning/services-of.ts';
import { byReason } from '../history/by-reason.ts';
import type { MissingDataHold } from './load/missing-data-hold.ts';
import type { Progress } from './output/progress.ts';
import { CallGuard } from './setup/call-guard.ts';
import type { Experiment } from './setup/experiment.ts';
import { untilView } from './setup/until-view.ts';
import type { RunFolder } from './storing/run-folder.ts';
import { warnOfUnprovedFaults } from './unproved-faults.ts';
import { RollingUpgrade } from './upgrade/rolling-upgrade.ts';

interface DriverParts extends Pick<LiveRun, 'view' | 'clients' | 'policy' | 'recoveryMs' | 'idleMs'> {
  readonly environment: Environment;
  readonly recorder: Recorder;
  readonly guard: CallGuard;
  readonly progress: Progress;
  readonly folder: RunFolder;
  readonly callTimeoutMs: number;
  readonly minOperations: () => number;
  /** The clock of the waits for the system. */
  readonly nowMs: () => number;
  /** Set if the workload's data can be read before the end. */
  readonly missingData: MissingDataHold | undefined;
  /** Whether the faults are to end once data seems to be lost. */
  readonly stopAtFirstViolation: boolean;
}

/**
 * Drives the nemesis of an experiment through a run: asks it for a plan, keeps it informed about the run, and reports
 * the faults that it leaves out.
 */
export class NemesisDriver {
  /** The kinds of faults that must take effect. */
  required: readonly string[];
  leftOut: FaultPlan['leftOut'] = [];
  /**
   * Set in a default run: the effects that the faults of a thorough run of this test would have in this environment.
   */
  thoroughEffects: readonly string[] | undefined;
  /** The experiment's time limit, unless the plan of an open-ended run needs more time. */
  timeLimitSeconds: number;
  /** Set if the system names two versions. */
  readonly upgrade: RollingUpgrade | undefined;
  readonly #experiment: Experiment;
  readonly #parts: DriverParts;
  /** The kinds of faults that have already been announced as impossible to inject. */
  readonly #announced = new Set<string>();
  readonly #problems: Reason[] = [];
  /** The plan, if the run's time may be over before all its faults have been injected. */
  #cutShort: FaultPlan | undefined;
  #start = 0;
  #haltedAt: number | undefined;
  #waiting: Promise<unknown> | undefined;

  constructor(experiment: Experiment, parts: DriverParts) {
    this.#experiment = experiment;
    this.#parts = parts;
    this.required = experiment.nemesis?.names ?? [];
    this.timeLimitSeconds = experiment.timeLimitSeconds;
    if (versionedNodes(parts.environment).length > 0) this.upgrade = new RollingUpgrade(experiment, parts);
    parts.recorder.subscribe((event) => this.#announceSkipped(event));
  }

  async preflight(): Promise<void> {
    this.#announceUnsupported(
      await this.#call('preflight', (nemesis) => nemesis.preflight?.(this.#parts.environment)),
    );
  }

  /**
   * Whether planning must wait until the clients are working. The plan of an application is derived from the traffic
   * between its services.
   */
  get plansUnderLoad(): boolean {
    return servicesOf(this.#parts.environment) !== undefined;
  }

  /** Asks the nemesis to draw its plan, and stores the plan. */
  async plan(): Promise<void> {
    const { seed, timeLimitSeconds } = this.#experiment;
    const { environment, callTimeoutMs, progress, view, folder, policy } = this.#parts;
    const { extendsTime, endsAtLimit, depth, keepsMajority } = policy;
    const parameters = {
      isOpenEnded: extendsTime,
      keepsMajority,
      demandsAvailability: (this.#experiment.availability ?? 0) > 0,
      seed,
      timeLimitSeconds,
      callTimeoutMs,
      application: policy.adaptsToSystem ? view.application : undefined,
    };
    const drawn = await this.#call('planIn', (nemesis) => nemesis.planIn?.(environment, parameters));
    if (extendsTime) this.timeLimitSeconds = Math.max(timeLimitSeconds, drawn?.timeLimitSeconds ?? 0);
    const plan = drawn && (this.upgrade?.schedule(drawn, this.timeLimitSeconds * 1000) ?? drawn);
    progress.timeLimitSeconds = this.timeLimitSeconds;
    // Such a run does not reach the end of its plan, so the progress line shows the elapsed time instead of the
    // position in the plan.
    const hasFillers = plan?.faults.some(({ isFiller }) => isFiller) === true;
    if (endsAtLimit || hasFillers) this.#cutShort = plan;
    progress.plan = endsAtLimit || hasFillers ? [] : (plan?.faults ?? []);
    progress.lacksGaps = extendsTime && depth !== undefined;
    this.leftOut = plan?.leftOut ?? [];
    this.#announceUnsupported(
      this.leftOut.filter(({ lacksTime, neverApplies }) => lacksTime !== true && neverApplies !== true),
    );
    this.required =
      (await this.#call('namesIn', (nemesis) => nemesis.namesIn?.(environment))) ?? this.required;
    if (plan !== undefined) await folder.writeJson('plan', plan);
    if (depth === 'default') this.thoroughEffects = await this.#planThoroughEffects(parameters);
  }

  /**
   * Finds the effects that a thorough run would have by actually planning one, because only the planner knows
   * everything that may rule out a fault. The result is empty for a nemesis that a test has wrapped, since such a
   * nemesis refuses a thorough run.
   */
  async #planThoroughEffects(parameters: RunParameters): Promise<string[]> {
    const { environment } = this.#parts;
    const onePass = { ...parameters, timeLimitSeconds: 1, isOpenEnded: true };
    const plan = await this.#call('planIn', (nemesis) =>
      nemesis.thorough?.().planIn?.(environment, onePass),
    ).catch((error: unknown) => {
      if (error instanceof ChaosError && error.code === 'bad_arguments') return undefined;
      throw error;
    });
    const kinds = new Set(plan?.faults.map(({ action }) => action.kind));
    return [...new Set(FAULTS.flatMap(({ fault }) => (kinds.has(fault.name) && fault.effects) || []))];
  }

  /** Resolves when the faults and the run's time are over. Returns the problems that make the run inconclusive. */
  async run(
    hooks: Required<Pick<NemesisContext, 'leader' | 'beforeFault'>>,
    work: LiveRun['work'],
    end: AbortSignal,
  ): Promise<readonly Reason[]> {
    const { nemesis } = this.#experiment;
    const { environment, recorder, view, policy } = this.#parts;
    const timeLimitMs = this.timeLimitSeconds * 1000;
    const { overtimeMs: limited = 0, openEndedOvertimeMs = limited } = nemesis ?? {};
    const overtimeMs = policy.extendsTime ? openEndedOvertimeMs : limited;
    const faults = new AbortController();
    const abort = (): void => faults.abort();
    let timer: NodeJS.Timeout | undefined;
    const abortWhenDue = (): void => {
      const restMs = timeLimitMs + overtimeMs - this.#elapsedMs;
      if (restMs < 1) abort();
      else timer = setTimeout(abortWhenDue, restMs);
    };
    end.addEventListener('abort', abort, { once: true });
    this.#start = recorder.now();
    abortWhenDue();
    const steps = { ...hooks, signal: end, run: this.#liveRun(work, end) };
    const run: LiveRun = {
      ...steps.run,
      changeVersions: (fault) => this.#changeVersions((upgrade) => upgrade.advanceTo(fault, steps)),
    };
    const context: NemesisContext = {
      ...hooks,
      environment,
      recorder,
      writers: (since) => view.service.writersSince(since),
      elapsedMs: () => this.#elapsedMs,
      timeLimitMs,
      signal: faults.signal,
      run,
    };
    if (await this.#changeVersions((upgrade) => upgrade.begin(steps))) await this.#inject(context);
    await this.#storeReached();
    warnOfUnprovedFaults(view.faults.installed);
    const isCutShort = this.#parts.missingData?.endsFaults === true || this.upgrade?.isHalted === true;
    if (!isCutShort && !hasReason(this.#problems, 'not_recovered')) {
      await pauseFor(Math.max(0, timeLimitMs - this.#elapsedMs), end);
      await this.#changeVersions((upgrade) => upgrade.finish(steps));
      const enough = untilView(() => !this.#lacksOperations(), Infinity, end);
      await this.#parts.progress.during('enough operations to succeed', Infinity, enough);
    }
    clearTimeout(timer);
    // A run that was stopped early is not blamed for the faults that it did not reach.
    return this.#problems.filter(
      ({ code }) => code !== 'fault_without_effect' || !(end.aborted || isCutShort),
    );
  }

  /**
   * A stored plan is replayed in full. It must therefore end where the run ended, and must not contain the fillers that
   * were never injected.
   */
  async #storeReached(): Promise<void> {
    const { view, folder, policy } = this.#parts;
    const plan = this.#cutShort;
    const hasBegun = ({ id }: ScheduledFault): boolean => view.faults.get(id) !== undefined;
    const last = plan?.faults.findLastIndex(hasBegun) ?? -1;
    if (plan === undefined || last < 0) return;
    const faults = (policy.endsAtLimit ? plan.faults.slice(0, last + 1) : plan.faults)
      .filter((fault) => fault.isFiller !== true || hasBegun(fault))
      .map(({ isFiller: _, ...fault }) => fault);
    await folder.writeJson('plan', { ...plan, faults });
  }

  get #elapsedMs(): number {
    return ((this.#haltedAt ?? this.#parts.recorder.now()) - this.#start) / 1e6;
  }

  /**
   * A worker may be much slower than the clients, so the clock of the faults stops during this wait. The exception is
   * an application with a time limit, which must end on time.
   */
  async #awaitWork<Result>(wait: () => Promise<Result>): Promise<Result> {
    const { policy, view } = this.#parts;
    const waiting = (this.#waiting = wait());
    return await (policy.extendsTime || view.application === undefined ? this.#haltFor(waiting) : waiting);
  }

  /** Stops the clock of the faults during a wait, unless an outer wait has already done so. */
  async #haltFor<Result>(waiting: Promise<Result>): Promise<Result> {
    if (this.#haltedAt !== undefined) return await waiting;
    const haltedAt = (this.#haltedAt = this.#parts.recorder.now());
    try {
      return await waiting;
    } finally {
      this.#start += this.#parts.recorder.now() - haltedAt;
      this.#haltedAt = undefined;
    }
  }

  /** Changes of version take none of the faults' time. Resolves to false if no further fault may be injected. */
  async #changeVersions(change: (upgrade: RollingUpgrade) => Promise<boolean>): Promise<boolean> {
    if (this.upgrade === undefined) return true;
    return await this.#haltFor(change(this.upgrade)).catch((error: unknown) => {
      this.#problems.push({ code: 'run_failed', message: `the upgrade failed: ${messageOf(error)}` });
      return false;
    });
  }

  async #awaitMissingData(run: LiveRun): Promise<boolean> {
    const { missingData, progress, stopAtFirstViolation } = this.#parts;
    if (!stopAtFirstViolation || missingData?.isDue !== true) return true;
    progress.holdsFaultsFor('a missing write to appear', () => missingData.describe());
    await this.#awaitWork(() => missingData.wait(run));
    progress.holdsFaultsFor(undefined);
    return !missingData.endsFaults;
  }

  /** If the nemesis fails, the run is inconclusive, but its history is still checked. */
  async #inject(context: NemesisContext): Promise<void> {
    const isOver = once(context.signal, 'abort');
    const running = (async () => await this.#experiment.nemesis?.run(context))();
    try {
      await Promise.race([running, isOver]);
      await this.#waiting;
      await new CallGuard().call('nemesis.run()', { timeoutMs: this.#parts.callTimeoutMs }, () => running);
    } catch (error) {
      this.#problems.push({ code: 'run_failed', message: `the nemesis failed: ${messageOf(error)}` });
    }
  }

  #liveRun(work: LiveRun['work'], end: AbortSignal): LiveRun {
    const { view, recorder, recoveryMs, idleMs, clients, policy, progress, nowMs } = this.#parts;
    const run: LiveRun = {
      view,
      clients,
      recoveryMs,
      idleMs,
      policy,
      now: () => recorder.now(),
      // The end of the overtime must not cut a wait short, since the verdict depends on its outcome.
      until: (condition, timeoutMs, what) =>
        (this.#waiting = progress.during(what, timeoutMs, untilView(condition, timeoutMs, end, nowMs))),
      during: (what, timeoutMs, waiting) => progress.during(what, timeoutMs, waiting),
      work: work && {
        awaitNew: (timeoutMs) => this.#awaitWork(() => work.awaitNew(timeoutMs)),
        awaitAll: () => this.#awaitWork(() => work.awaitAll()),
      },
      awaitMissingData: () => this.#awaitMissingData(run),
      lacksOperations: () => this.#lacksOperations(),
      leaveOut: (faults) => {
        this.leftOut = [...this.leftOut, ...faults];
        this.required = this.required.filter((name) => !faults.some(({ kind }) => kind === name));
      },
      report: (code, message) => void this.#problems.push({ code, message }),
    };
    return run;
  }

  /**
   * Whether the run should continue until enough operations have succeeded. It does not if its rate so far is too low
   * to reach that number, or if no write is succeeding.
   */
  #lacksOperations(): boolean {
    const { view, recorder, recoveryMs, minOperations, policy } = this.#parts;
    // A run with a time limit gets overtime to make up for the outages that it has caused.
    const hadOutage = view.faults.latestOfMajority !== undefined;
    const overtimeMs = policy.extendsTime ? OVERTIME_MS.openEnded : hadOutage ? OVERTIME_MS.limited : 0;
    const { succeeded, service } = view;
    const reachable = (succeeded * (this.timeLimitSeconds * 1000 + overtimeMs)) / this.#elapsedMs;
    const isStalled =
      service.hasWrites && view.stalls.runningMs(service.writes.takenAt, recorder.now()) > recoveryMs;
    return overtimeMs > 0 && succeeded < minOperations() && reachable >= minOperations() && !isStalled;
  }

  #call<Result>(
    name: keyof Nemesis,
    act: (nemesis: Nemesis) => Promise<Result> | undefined,
  ): Promise<Result | undefined> {
    const { nemesis } = this.#experiment;
    return this.#parts.guard.call(`nemesis.${name}()`, { timeoutMs: this.#parts.callTimeoutMs }, () =>
      nemesis ? act(nemesis) : undefined,
    );
  }

  #announceUnsupported(faults: FaultPlan['leftOut'] = []): void {
    for (const { kinds, reason } of byReason(faults.filter(({ kind }) => !this.#announced.has(kind))))
      this.#parts.progress.print(`Cannot inject ${kinds}: ${reason}.`);
    for (const { kind } of faults) this.#announced.add(kind);
  }

  /**
   * Prints a skipped fault at once. A skipped fault may make a long run inconclusive, so the user should learn of it
   * while there is still time to start again.
   */
  #announceSkipped(event: HistoryEvent): void {
    if (event.process !== 'nemesis' || event.f !== 'stop' || !('status' in event.value)) return;
    const { kind, status, reason = 'no reason given' } = event.value;
    if (status === 'skipped' && !this.#announced.has(kind))
      this.#parts.progress.print(`Skipped ${kind}: ${reason}`);
  }
}
