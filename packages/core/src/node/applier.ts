import { RaftError } from '../errors.ts';
import type { Clock, StateMachine } from '../ports/index.ts';
import { commandBytes } from '../raft/bytes.ts';
import { invariant } from '../raft/invariant.ts';
import type { Entry, LogIndex, LogPosition, SnapshotMeta } from '../raft/types.ts';
import { ApplyBudget } from './apply-budget.ts';
import { applyCommands } from './apply-commands.ts';
import type { NodeOptions } from './types.ts';
import { isPromise } from './values.ts';

/** Entries, and bytes of them, that are applied before anything else gets its turn. */
const MAX_ENTRIES = 1_024;
const MAX_BYTES = 512 * 1024;

type Machine<Result> = Pick<StateMachine<Result>, 'apply' | 'restore'>;

/** When an {@link Applier} applies. */
export interface ApplierPace extends Pick<NodeOptions<unknown>, 'clock' | 'applyGate'> {
  /** After applying for so long, it lets timers and messages through. */
  readonly sliceMs: number;
}

/** What an {@link Applier} tells. */
export interface ApplierEvents<Result> {
  /** Commands were applied, and with them everything up to `last`. */
  onApplied(commands: readonly Entry[], results: readonly Result[], last: LogPosition): void;
  /** A snapshot took the place of everything up to `last`. */
  onRestored(last: LogPosition): void;
  onError(error: unknown): void;
}

/** Feeds committed entries to the state machine in order, in batches, and stands still while a snapshot is restored. */
export class Applier<Result> {
  readonly #machine: Machine<Result>;
  readonly #clock: Clock;
  readonly #budget: ApplyBudget;
  readonly #gate: ApplierPace['applyGate'];
  readonly #events: ApplierEvents<Result>;
  /** What is committed and not applied: one list for each turn, so that a long replay frees its entries as it goes. */
  #queue: (readonly Entry[])[] = [];
  #queuedBytes = 0;
  #applied: LogIndex;
  #scheduled = false;
  #isHeld = false;
  #isStopped = false;
  /** Snapshots that are being restored, or wait for the one before. */
  #restoring = 0;
  #restored: Promise<void> = Promise.resolve();

  constructor(machine: Machine<Result>, pace: ApplierPace, applied: LogIndex, events: ApplierEvents<Result>) {
    this.#machine = machine;
    this.#clock = pace.clock;
    this.#budget = new ApplyBudget(pace.sliceMs);
    this.#gate = pace.applyGate ?? undefined;
    this.#applied = applied;
    this.#events = events;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  /** Bytes of commands that are committed and wait to be applied. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** Takes what is committed, and applies it: now, or with `later` when the work at hand is done. */
  enqueue(entries: readonly Entry[], later: boolean): void {
    if (entries.length === 0) return;
    this.#add(entries);
    if (this.#scheduled || this.#restoring > 0) return;
    // One turn of the event loop may bring many messages that commit entries.
    if (later || this.#budget.isSpent) this.#schedule();
    else this.#applyTurn();
  }

  /** Drops what is queued and replaces the state by a snapshot's. */
  async restore(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#restoring++;
    this.#replaceQueue([]);
    const before = this.#restored;
    this.#restored = before.then(() => this.#machine.restore(chunks));
    await this.#restored;
    this.#restoring--;
    this.#applied = meta.index;
    this.#replaceQueue(this.#queue.flat().filter((entry) => entry.index > meta.index));
    this.#events.onRestored(meta);
    if (!this.#scheduled) this.#applyTurn();
  }

  /** Applies nothing more: after a stop, the program may close what its state machine writes to. */
  stop(): void {
    this.#isStopped = true;
  }

  #replaceQueue(entries: readonly Entry[]): void {
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#add(entries);
  }

  #add(entries: readonly Entry[]): void {
    for (let start = 0; start < entries.length;) {
      const end = endOfTurn(entries, start);
      this.#queue.push(end - start === entries.length ? entries : entries.slice(start, end));
      start = end;
    }
    this.#queuedBytes += commandBytes(entries);
  }

  #schedule(): void {
    this.#scheduled = true;
    this.#clock.defer(() => {
      this.#budget.renew();
      this.#applyTurn();
    });
  }

  #applyTurn(): void {
    this.#scheduled = false;
    if (this.#restoring > 0 || this.#isHeld || this.#isStopped) return;
    const entries = this.#queue.shift();
    if (entries === undefined) return;
    if (this.#queue.length > 0) this.#schedule();
    try {
      this.#apply(entries);
    } catch (error) {
      this.#events.onError(error);
    }
  }

  /** Applies as many of `entries` as the budget and the gate allow, and puts the others back. */
  #apply(entries: readonly Entry[]): void {
    const first = entries[0] as Entry;
    invariant(
      first.index === this.#applied + 1,
      `entry ${first.index} is to be applied after ${this.#applied}`,
    );
    const results: Result[] = [];
    let end = 0;
    this.#budget.beginTurn(this.#clock.monotonicNow());
    do {
      const batch = this.#admitted(headOf(entries, end, this.#budget.entries));
      if (batch.length === 0) break;
      const commands = commandsIn(batch);
      if (commands.length > 0) results.push(...applyCommands(this.#machine, commands));
      end += batch.length;
      this.#budget.record(batch.length, this.#clock.monotonicNow());
    } while (end < entries.length && !this.#budget.isSpent);

    if (end < entries.length) {
      this.#queue.unshift(entries.slice(end));
      if (!this.#scheduled && !this.#isHeld) this.#schedule();
    }
    const applied = headOf(entries, 0, end);
    const last = applied.at(-1);
    if (last === undefined) return;
    this.#queuedBytes -= commandBytes(applied);
    this.#applied = last.index;
    this.#events.onApplied(commandsIn(applied), results, last);
  }

  /** The entries that the gate lets through now. If none, applying goes on when it opens. */
  #admitted(entries: readonly Entry[]): readonly Entry[] {
    if (this.#gate === undefined) return entries;
    const answer = this.#gate(entries);
    if (typeof answer === 'number' && Number.isInteger(answer) && answer >= 1)
      return headOf(entries, 0, answer);
    if (!isPromise(answer))
      throw new RaftError(
        'invalid_argument',
        `applyGate must return a whole number from 1 or a promise, and returned ${String(answer)}`,
      );
    this.#isHeld = true;
    answer.then(
      () => {
        this.#isHeld = false;
        if (!this.#scheduled) this.#schedule();
      },
      (error: unknown) => this.#events.onError(error),
    );
    return [];
  }
}

/** At most `count` entries from `start` on. */
function headOf(entries: readonly Entry[], start: number, count: number): readonly Entry[] {
  return start === 0 && count >= entries.length ? entries : entries.slice(start, start + count);
}

function commandsIn(entries: readonly Entry[]): readonly Entry[] {
  return entries.every(isCommand) ? entries : entries.filter(isCommand);
}

/** Where to stop in `entries`, so that no more than a turn's worth is applied from `start` on; one entry at least. */
function endOfTurn(entries: readonly Entry[], start: number): number {
  const limit = Math.min(entries.length, start + MAX_ENTRIES);
  let bytes = 0;
  let end = start;
  while (end < limit && bytes < MAX_BYTES) bytes += (entries[end++] as Entry).data.length;
  return end;
}

function isCommand({ kind }: Entry): boolean {
  return kind === 'command';
}
