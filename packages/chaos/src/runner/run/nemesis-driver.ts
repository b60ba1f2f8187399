import { once } from 'node:events';

import { messageOf } from '../../errors.ts';
import { mayWaitForOperator } from '../verdict/rules/judge-rules.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { poll } from '../../util/retry.ts';
import { formatDuration } from '../../util/temporal.ts';
import type { Environment } from '../environment/environment.ts';
import { reachesMajority } from '../history/effects.ts';
import type { HistoryEvent } from '../history/event.ts';
import { hasReason, type Reason } from '../history/reason.ts';
import type { Recorder } from '../history/recorder.ts';
import type { ClientControl } from '../nemesis/fault.ts';
import type { FaultPlan } from '../nemesis/fault-plan.ts';
import { nameOfGoal } from '../nemesis/goals.ts';
import { OVERTIME_MS, type Nemesis, type NemesisContext, type RunFeedback } from '../nemesis/nemesis.ts';
import { byReason } from '../report/by-reason.ts';
import { countSucceeded } from '../verdict/efficacy.ts';
import type { HistoryTally } from '../verdict/history-tally.ts';
import { findUnmetGoals } from '../verdict/rules/unmet-goals.ts';
import { findFaults, findLeaderTerms } from '../verdict/timeline.ts';
import { CallGuard } from './call-guard.ts';
import type { Experiment } from './experiment.ts';
import type { Progress } from './progress.ts';
import { warnOfUnprovedFaults } from './unproved-faults.ts';

const POLL_MS = 100;
/** A sequence acts on the first write of a leader, before many more follow. */
const WRITE_POLL_MS = 5;
/** Between faults, a node gets so many times the time for a recovery, since a run that ends early has tested less. */
const RECOVERY_FACTOR = 2;

interface DriverParts {
  readonly environment: Environment;
  readonly recorder: Recorder;
  readonly tally: HistoryTally;
  readonly guard: CallGuard;
  readonly progress: Progress;
  readonly callTimeoutMs: number;
  /** How long the system may take to recover. */
  readonly recoveryMs: number;
  /** An operation has ended after this time, unless the generator gives none. */
  readonly idleMs: number;
  readonly minOperations: () => number;
  readonly clients: ClientControl;
}

/** Takes the nemesis of an experiment through a run: it has it plan, tells it how the run goes, and reports what it leaves out. */
export class NemesisDriver {
  /** The kinds of faults that must take effect. */
  required: readonly string[];
  leftOut: FaultPlan['leftOut'] = [];
  /** That of the experiment, until the plan of an open-ended run needs more. */
  timeLimitSeconds: number;
  readonly #experiment: Experiment;
  readonly #parts: DriverParts;
  /** The kinds of faults of which the user was told that they cannot be injected. */
  readonly #announced = new Set<string>();
  readonly #problems: Reason[] = [];
  #start = 0;
  #service: Promise<boolean> | undefined;

  constructor(experiment: Experiment, parts: DriverParts) {
    this.#experiment = experiment;
    this.#parts = parts;
    this.required = experiment.nemesis?.names ?? [];
    this.timeLimitSeconds = experiment.timeLimitSeconds;
    parts.recorder.subscribe((event) => this.#announceSkipped(event));
  }

  async preflight(): Promise<void> {
    this.#announceUnsupported(
      await this.#call('preflight', (nemesis) => nemesis.preflight?.(this.#parts.environment)),
    );
  }

  /** `needsOperator`: an earlier run has shown that the system does not recover from an outage by itself. */
  async plan(needsOperator: boolean): Promise<FaultPlan | undefined> {
    const { seed, timeLimitSeconds, isOpenEnded = false, waive = [] } = this.#experiment;
    const { environment, callTimeoutMs, progress } = this.#parts;
    const waived = waive.includes('durability') ? 'the test waives durability' : undefined;
    const keepsMajority = needsOperator ? 'the system waits for an operator after an outage' : waived;
    const parameters = { seed, timeLimitSeconds, callTimeoutMs, isOpenEnded, keepsMajority };
    const plan = await this.#call('planIn', (nemesis) => nemesis.planIn?.(environment, parameters));
    if (isOpenEnded) this.timeLimitSeconds = Math.max(timeLimitSeconds, plan?.timeLimitSeconds ?? 0);
    progress.timeLimitSeconds = this.timeLimitSeconds;
    this.leftOut = plan?.leftOut ?? [];
    this.#announceUnsupported(this.leftOut.filter(({ lacksTime }) => lacksTime !== true));
    this.required =
      (await this.#call('namesIn', (nemesis) => nemesis.namesIn?.(environment))) ?? this.required;
    return plan;
  }

  /** Resolves when the faults and the time of the run are over, with what makes the run inconclusive. */
  async run(
    hooks: Required<Pick<NemesisContext, 'leader' | 'beforeFault'>>,
    end: AbortSignal,
  ): Promise<readonly Reason[]> {
    const { nemesis, isOpenEnded = false } = this.#experiment;
    const { environment, recorder, tally } = this.#parts;
    const timeLimitMs = this.timeLimitSeconds * 1000;
    // A test's own nemesis may run until its signal is aborted.
    const overtimeMs =
      isOpenEnded && nemesis?.overtimeMs === OVERTIME_MS.limited
        ? OVERTIME_MS.openEnded
        : (nemesis?.overtimeMs ?? 0);
    const faults = new AbortController();
    const abort = (): void => faults.abort();
    const timer = setTimeout(abort, timeLimitMs + overtimeMs);
    end.addEventListener('abort', abort, { once: true });
    this.#start = recorder.now();
    await this.#inject({
      ...hooks,
      environment,
      recorder,
      writers: (since) => tally.liveness.writersSince(since),
      elapsedMs: () => this.#elapsedMs,
      timeLimitMs,
      signal: faults.signal,
      feedback: this.#feedback(end),
    });
    warnOfUnprovedFaults(tally.nemesisEvents);
    if (!hasReason(this.#problems, 'not_recovered') && !hasReason(this.#problems, 'needs_operator')) {
      await pauseFor(Math.max(0, timeLimitMs - this.#elapsedMs), end);
      while (!end.aborted && this.#lacksOperations()) await pauseFor(POLL_MS, end);
    }
    clearTimeout(timer);
    return this.#problems;
  }

  get #elapsedMs(): number {
    return (this.#parts.recorder.now() - this.#start) / 1e6;
  }

  /** If the nemesis fails, the run is inconclusive, but its history is still checked. */
  async #inject(context: NemesisContext): Promise<void> {
    const isOver = once(context.signal, 'abort');
    const running = (async () => await this.#experiment.nemesis?.run(context))();
    try {
      await Promise.race([running, isOver]);
      await this.#service;
      await new CallGuard().call('nemesis.run()', { timeoutMs: this.#parts.callTimeoutMs }, () => running);
    } catch (error) {
      this.#problems.push({ code: 'run_failed', message: `the nemesis failed: ${messageOf(error)}` });
    }
  }

  #feedback(end: AbortSignal): RunFeedback {
    const { tolerates = 0, isOpenEnded = false } = this.#experiment;
    const { tally, recorder, recoveryMs, clients } = this.#parts;
    return {
      tolerates,
      clients,
      // The end of the overtime must not cut this wait short, since the verdict depends on its outcome.
      awaitService: () => (this.#service = this.#awaitService(end)),
      awaitRecovery: (description) => this.#awaitRecovery(description, end),
      awaitWrite: async (timeoutMs) => {
        const since = recorder.now();
        const isAnswered = (): boolean => tally.availability.servedAt >= since;
        return (await poll(isAnswered, { timeoutMs, intervalMs: WRITE_POLL_MS, signal: end })) === true;
      },
      lacksOperations: () => this.#lacksOperations(),
      unmetGoals: () => {
        const { run, nemesisEvents: events, last } = tally;
        if (!isOpenEnded || run === undefined) return [];
        return findUnmetGoals(run, findFaults(events).windows, findLeaderTerms(events, last.time)).map(
          nameOfGoal,
        );
      },
      leaveOut: (faults) => {
        this.leftOut = [...this.leftOut, ...faults];
        this.required = this.required.filter((name) => !faults.some(({ kind }) => kind === name));
      },
      mayNeedOperator: () =>
        mayWaitForOperator(findFaults(tally.nemesisEvents).windows, this.#experiment.nodes),
      needsOperator: (description) => {
        const message = `the system took no write in the ${formatDuration(recoveryMs)} after "${description}"`;
        this.#problems.push({ code: 'needs_operator', message });
      },
    };
  }

  async #awaitService(signal: AbortSignal): Promise<boolean> {
    const {
      recorder,
      tally: { availability },
      recoveryMs,
      idleMs,
    } = this.#parts;
    const since = recorder.now();
    while (!signal.aborted && availability.servedAt < since) {
      // A generator that writes seldom, or has ended, shows nothing either way.
      if ((recorder.now() - Math.max(since, availability.triedAt)) / 1e6 > idleMs) break;
      if ((recorder.now() - since) / 1e6 > recoveryMs) return availability.triedAt < since;
      await pauseFor(POLL_MS, signal);
    }
    return true;
  }

  /** A run with a time limit has no time for this. */
  async #awaitRecovery(description: string, signal: AbortSignal): Promise<boolean> {
    const { isOpenEnded = false, waive = [] } = this.#experiment;
    if (!isOpenEnded || waive.includes('liveness')) return true;
    const { environment, recorder, tally, recoveryMs, idleMs } = this.#parts;
    const members = (nodes: string[]): string[] =>
      nodes.filter((node) => environment.nodes.some(({ id }) => id === node));
    const findFailing = (): string | undefined =>
      tally.liveness.findFailing(
        members(tally.writers()),
        members(tally.silentReaders()),
        recorder.now() - idleMs * 1e6,
      );
    const timeoutMs = RECOVERY_FACTOR * recoveryMs;
    await poll(() => findFailing() === undefined, { timeoutMs, intervalMs: POLL_MS, signal });
    const failing = findFailing();
    if (failing === undefined || signal.aborted) return true;
    const message = `the faults ended early, because ${failing} in the ${formatDuration(timeoutMs)} after "${description}"`;
    this.#problems.push({ code: 'not_recovered', message });
    return false;
  }

  /** A run does not go on for operations that it would not reach at its rate so far, or while nothing succeeds. */
  #lacksOperations(): boolean {
    const { tally, recorder, recoveryMs, minOperations } = this.#parts;
    // A run with a time limit makes up for the outages that it has caused.
    const hadOutage = findFaults(tally.nemesisEvents).windows.some(reachesMajority);
    const overtimeMs =
      this.#experiment.isOpenEnded === true ? OVERTIME_MS.openEnded : hadOutage ? OVERTIME_MS.limited : 0;
    const succeeded = countSucceeded(tally.operations());
    const reachable = (succeeded * (this.timeLimitSeconds * 1000 + overtimeMs)) / this.#elapsedMs;
    const isStalled =
      tally.availability.triedAt >= 0 && (recorder.now() - tally.availability.servedAt) / 1e6 > recoveryMs;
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

  /** A skipped fault may cost a long run its verdict, so the user learns of it while there is time to start again. */
  #announceSkipped(event: HistoryEvent): void {
    if (event.process !== 'nemesis' || event.f !== 'stop' || !('status' in event.value)) return;
    const { kind, status, reason = 'no reason given' } = event.value;
    if (status === 'skipped' && !this.#announced.has(kind))
      this.#parts.progress.print(`Skipped ${kind}: ${reason}`);
  }
}
