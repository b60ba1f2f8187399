import type { Cancel, Clock } from '../ports/clock.ts';
import type { Input } from '../raft/input.ts';
import type { Role } from '../raft/types.ts';
import { ticksDue } from './settings.ts';

/** A node is idle after this many ticks with nothing but heartbeats. A busy one would set its timer anew at each input. */
const IDLE_AFTER_TICKS = 2;

/** What the ticker needs of a node. */
export interface TickerHost {
  role(): Role;
  /** See `Raft.idleTicks`. */
  idleTicks(): number;
  tick(count: number, now: number): void;
}

/**
 * Turns time into ticks. An idle node sleeps through the ticks that only count, and takes them when it wakes or before its
 * next input, so the protocol sees the same inputs in the same order.
 */
export class Ticker {
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #host: TickerHost;
  #cancel: Cancel = () => undefined;
  #isStopped = false;
  /** When the last tick was due. */
  #since = 0;
  /** Ticks from then until the timer fires; more than one while the node sleeps. */
  #span = 1;
  #quietTicks = 0;

  constructor(clock: Clock, tickMs: number, host: TickerHost) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#host = host;
  }

  start(): void {
    this.#since = this.#clock.monotonicNow();
    this.#span = this.#nextSpan();
    this.#setTimer(this.#span * this.#tickMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /** Takes the ticks that have passed in sleep. */
  beforeInput(): void {
    if (this.#span === 1) return;
    const now = this.#clock.monotonicNow();
    const passed = Math.floor((now - this.#since) / this.#tickMs);
    if (passed >= this.#span) return this.#wake();
    if (passed <= 0) return;
    this.#since += passed * this.#tickMs;
    this.#span -= passed;
    this.#take(passed, now);
  }

  /** Shortens or extends the sleep to what is due after `input`. */
  afterInput(input: Input): void {
    if (!isHeartbeat(input)) this.#quietTicks = 0;
    if (this.#span === 1) return;
    const span = this.#nextSpan();
    if (span === this.#span) return;
    this.#span = span;
    this.#setTimer(Math.max(0, this.#since + span * this.#tickMs - this.#clock.monotonicNow()));
  }

  #wake(): void {
    const now = this.#clock.monotonicNow();
    const passedMs = now - this.#since;
    // A process that wakes late may have stalled for as long before, and has not read what its leader sent meanwhile.
    const late = Math.max(0, Math.floor(passedMs / this.#tickMs) - this.#span);
    const ticks = Math.max(this.#span - late, ticksDue(this.#host.role(), passedMs, this.#tickMs));
    this.#span = 1;
    this.#take(ticks, now);
    this.start();
  }

  #take(ticks: number, now: number): void {
    this.#quietTicks += ticks;
    this.#host.tick(ticks, now);
  }

  #nextSpan(): number {
    return this.#quietTicks < IDLE_AFTER_TICKS ? 1 : this.#host.idleTicks() + 1;
  }

  #setTimer(delayMs: number): void {
    this.#cancel();
    if (!this.#isStopped) this.#cancel = this.#clock.schedule(delayMs, () => this.#wake());
  }
}

function isHeartbeat(input: Input): boolean {
  if (input.type !== 'receive') return false;
  return input.message.type === 'heartbeat-request' || input.message.type === 'heartbeat-response';
}
