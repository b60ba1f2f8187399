import type { Output } from '../../../util/printable-output.ts';
import type { Leader } from '../../environment/role-poller.ts';
import { displayText } from '../../history/display-text.ts';
import type { FaultRecord, HistoryEvent } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import { noteOf } from '../../history/run-notes.ts';
import type { ScheduledFault } from '../../nemesis/interface/fault-plan.ts';
import { describeCrash, quoteCrash } from '../../verdict/rules/crashes.ts';
import type { RunView } from '../../view/run-view.ts';
import { expectedDelayMs } from './expected-delay.ts';
import { formatMegabytes } from './memory-monitor.ts';

/** A run whose time limit is at least this long shows the runner's memory usage. */
export const LONG_RUN_SECONDS = 600;

/**
 * Without a terminal, a run with a plan prints one line for each fault, and an additional line after this long without
 * output.
 */
const SILENCE_MS = 15_000;

/** A shorter wait is part of every fault, and would only make the status line flicker. */
const NOTICED_WAIT_MS = 2000;

export type { Output };

interface Wait {
  readonly what: string;
  readonly since: number;
  readonly timeoutMs: number;
}

export interface ProgressOptions {
  readonly output: Output;
  readonly recorder: Recorder;
  readonly view: RunView;
  /** Missing for a system without a leader. */
  readonly leader?: (() => Leader | undefined) | undefined;
  readonly timeLimitSeconds: number;
  /**
   * The time between two status lines. The default is 500 on a terminal. Elsewhere it is 2000, or more if that would
   * produce over 300 lines. For the interval during a plan, see {@link SILENCE_MS}.
   */
  readonly intervalMs?: number;
}

/** A periodic status line of the run. */
export class Progress {
  /** The time limit. The plan of an open-ended run may raise it. */
  timeLimitSeconds: number;
  /** The faults of the run, if its nemesis has a plan. */
  plan: readonly ScheduledFault[] = [];
  /** Set if the plan leaves no time between its faults for nodes to start, so that each restart delays the plan. */
  lacksGaps = false;
  readonly #options: ProgressOptions;
  #timer: NodeJS.Timeout | undefined;
  #phase = 'set-up';
  #mainStart: number | undefined;
  #last = { time: 0, done: 0 };
  #drawn = false;
  #awaited: string | undefined;
  #heldFor: string | undefined;
  /** Says how far the current wait has come. */
  #detail: (() => string) | undefined;
  #phaseStart = 0;
  #phaseTimeoutMs = Infinity;
  readonly #waits = new Set<Wait>();
  /** The position and start time of the plan's most recently started fault. */
  #position: { readonly at: number; readonly time: number } | undefined;
  /**
   * How many extra faults were injected after the plan, because goals were unmet or too few operations had succeeded.
   */
  #further = 0;
  #printedAt = -Infinity;

  constructor(options: ProgressOptions) {
    this.#options = options;
    this.timeLimitSeconds = options.timeLimitSeconds;
    options.recorder.subscribe((event) => this.#follow(event));
    options.recorder.subscribe((event) => this.#announce(event));
  }

  start(): void {
    const { output, timeLimitSeconds } = this.#options;
    const { intervalMs = output.isTerminal ? 500 : Math.max(2000, (timeLimitSeconds * 1000) / 300) } =
      this.#options;
    this.#timer = setInterval(() => {
      const isByFault = !output.isTerminal && this.#phase === 'main' && this.plan.length > 0;
      if (!isByFault || (this.#options.recorder.now() - this.#printedAt) / 1e6 >= SILENCE_MS) this.#draw();
    }, intervalMs);
  }

  /** Sets the phase that is shown; elapsed time counts from the start of `main`. */
  phase(name: string, timeoutMs = Infinity): void {
    this.#phase = name;
    this.#phaseTimeoutMs = timeoutMs;
    this.#phaseStart = this.#options.recorder.now();
    this.#detail = undefined;
    if (name === 'main') this.#mainStart = this.#options.recorder.now();
  }

  /**
   * Sets what the run is waiting for. Before the main phase, the status line shows nothing else. Without a `detail`, the
   * line says how long the wait has lasted.
   */
  awaits(what: string, detail?: () => string): void {
    this.phase(`waiting for ${what}`);
    [this.#awaited, this.#detail] = [what, detail];
  }

  /** Shows what the next fault, or the end of the run, is waiting for. Call it with undefined when the wait is over. */
  holdsFaultsFor(what: string | undefined, detail?: () => string): void {
    [this.#heldFor, this.#detail] = [what, detail];
  }

  /** Shows a wait of the main phase, and its deadline, until `waiting` settles. */
  async during<Result>(what: string, timeoutMs: number, waiting: Promise<Result>): Promise<Result> {
    const wait = { what, timeoutMs, since: this.#options.recorder.now() };
    this.#waits.add(wait);
    return await waiting.finally(() => this.#waits.delete(wait));
  }

  /** Prints a line that the next status line does not overwrite. */
  print(text: string): void {
    const { output } = this.#options;
    if (this.#drawn) output.write('\r\x1b[K');
    this.#drawn = false;
    output.write(`${text}\n`);
  }

  stop(): void {
    clearInterval(this.#timer);
    if (this.#drawn) this.#options.output.write('\n');
    this.#drawn = false;
  }

  /** The line as of now. */
  line(): string {
    const { recorder, view } = this.#options;
    const { timeLimitSeconds } = this;
    const now = recorder.now();
    const { ok, fail, info } = view.completed();
    const done = ok + fail + info;
    const seconds = (now - this.#last.time) / 1e9;
    const rate = seconds > 0 ? Math.round((done - this.#last.done) / seconds) : 0;
    this.#last = { time: now, done };
    const elapsed = Math.round((now - (this.#mainStart ?? 0)) / 1e9);
    // Slow, held and repeated faults may go on after the time limit.
    const inMain =
      elapsed > timeLimitSeconds
        ? `overtime ${elapsed - timeLimitSeconds} s`
        : `${elapsed}/${timeLimitSeconds} s`;
    const wait = this.#describeHold() ?? this.#describeWait(now);
    // A wait comes first, because a narrow terminal cuts off the end of the line.
    const time =
      this.#phase === 'main'
        ? [this.#describePosition(now, wait === undefined) ?? inMain, wait ?? []].flat().join(', ')
        : this.#describePhase(now);
    if (this.#mainStart === undefined && this.#awaited !== undefined)
      return `${elapsed} s: waiting for ${this.#awaited}`;
    const leader = this.#options.leader?.();
    const leads =
      leader === undefined
        ? 'no leader'
        : `leader ${leader.node}${leader.term > 0 ? `, term ${leader.term}` : ''}`;
    const faults = view.faults.active.map(({ description }) => displayText(description));
    return [
      time.padStart(9),
      `ok ${ok}, fail ${fail}, info ${info}`,
      `${rate}/s`,
      ...(timeLimitSeconds < LONG_RUN_SECONDS ? [] : [formatMegabytes(process.memoryUsage.rss())]),
      ...(this.#options.leader === undefined ? [] : [leads]),
      faults.join('; ') || 'no fault',
    ].join(' | ');
  }

  #describeHold(): string | undefined {
    const detail = this.#detail === undefined ? '' : ` (${this.#detail()})`;
    return this.#heldFor && `waiting for ${this.#heldFor}${detail}`;
  }

  #describeWait(now: number): string | undefined {
    const wait = [...this.#waits].find(({ since }) => now - since >= NOTICED_WAIT_MS * 1e6);
    return wait && `waiting for ${wait.what} (${describeTime(now - wait.since, wait.timeoutMs)})`;
  }

  #describePhase(now: number): string {
    const elapsedNs = now - this.#phaseStart;
    const detail = this.#detail?.() ?? (elapsedNs >= 0.5e9 && describeTime(elapsedNs, this.#phaseTimeoutMs));
    return this.#describeHold() ?? `${displayText(this.#phase)}${detail === false ? '' : ` (${detail})`}`;
  }

  #announce(event: HistoryEvent): void {
    const { kind, node = '', description = '', log = [], at: time = event.time } = noteOf(event) ?? {};
    if (kind === 'stall') this.print(`Stall: ${description}.`);
    if (kind !== 'crash' || time < (this.#mainStart ?? Infinity)) return;
    const crash = { node, description, log, time, isAtStart: false };
    this.print([`Crash: ${describeCrash(crash)}.`, ...quoteCrash(crash)].join('\n  | '));
  }

  #follow({ process, f, value, time }: HistoryEvent): void {
    if (process !== 'nemesis' || f !== 'start') return;
    const { id, status } = value as FaultRecord;
    const at = this.plan.findIndex((fault) => fault.id === id);
    if (at >= 0) this.#position = { at, time };
    else if (this.plan.some((fault) => id.startsWith(`${fault.id}.`))) this.#further++;
    // The view learns of the fault after this listener.
    if (!this.#options.output.isTerminal && this.plan.length > 0 && status !== 'skipped')
      queueMicrotask(() => this.#draw());
  }

  /** Nobody knows when a wait will end, so the time left is estimated only while the plan `isMoving`. */
  #describePosition(now: number, isMoving: boolean): string | undefined {
    if (this.#position === undefined || this.#mainStart === undefined) return undefined;
    if (this.#further > 0)
      return `fault ${this.plan.length + this.#further}, after the ${this.plan.length} planned`;
    const { at, time } = this.#position;
    const position = `fault ${at + 1} of ${this.plan.length}`;
    if (!isMoving) return position;
    const plannedMs = this.plan[at]?.startMs ?? 0;
    const delayMs = Math.max(0, (time - this.#mainStart) / 1e6 - plannedMs);
    const restMs = Math.max(0, ...this.plan.map(({ stopMs }) => stopMs)) - plannedMs;
    const setUpMs = this.lacksGaps ? this.#mainStart / 1e6 : undefined;
    const untilLimitMs = this.timeLimitSeconds * 1000 - (now - this.#mainStart) / 1e6;
    const leftMs = Math.max(
      untilLimitMs,
      restMs + expectedDelayMs(this.plan, at, delayMs, setUpMs) - (now - time) / 1e6,
    );
    return leftMs > 0
      ? `${position}, about ${Math.ceil(leftMs / 1000)} s left`
      : `${position}, ${Math.ceil(-leftMs / 1000)} s longer than expected`;
  }

  #draw(): void {
    const { output, recorder } = this.#options;
    this.#printedAt = recorder.now();
    const line = this.line();
    if (!output.isTerminal) {
      output.write(`${line}\n`);
      return;
    }
    const width = Math.max(20, output.columns - 1);
    output.write(`\r\x1b[K${line.length > width ? `${line.slice(0, width - 1)}…` : line}`);
    this.#drawn = true;
  }
}

function describeTime(elapsedNs: number, timeoutMs: number): string {
  const seconds = Math.round(elapsedNs / 1e9);
  return timeoutMs === Infinity
    ? `${seconds} s so far`
    : `${seconds} of at most ${Math.ceil(timeoutMs / 1000)} s`;
}
