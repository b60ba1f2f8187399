import { RaftError } from '../errors.ts';
import type { Clock, LogStore, StateMachine } from '../ports/index.ts';
import { invariant } from '../raft/invariant.ts';
import { logIndex, type Entry, type LogIndex, type LogPosition, type SnapshotMeta } from '../raft/types.ts';
import { ApplyBudget } from './apply-budget.ts';
import { applyCommands } from './apply-commands.ts';
import { ApplyQueue } from './apply-queue.ts';
import type { NodeOptions } from './types.ts';
import { isPromise } from './values.ts';

/**
 * While the backlog exceeds `BACKLOG_BYTES`, the applier runs up to `MAX_TURNS` turns in one tick of the event loop.
 */
const BACKLOG_BYTES = 2 * 1_048_576;
const MAX_TURNS = 8;
/** Bytes that are read from the log at a time. */
const READ_BYTES = 4 * 1_048_576;

type Machine<Result> = Pick<StateMachine<Result>, 'apply' | 'restore'>;

/** The options that control when an {@link Applier} applies entries. */
export interface ApplierPace extends Pick<NodeOptions<unknown>, 'clock' | 'applyGate'> {
  /** After applying for this long, the applier yields to timers and messages. */
  readonly sliceMs: number;
}

/** Where an {@link Applier} finds committed entries that are not in memory. */
export interface ApplierLog {
  readonly store: Pick<LogStore, 'read'>;
  /** The index up to which entries can be read. */
  durable(): LogIndex;
}

/** The events that an {@link Applier} reports. */
export interface ApplierEvents<Result> {
  /** The commands were applied, and the state now includes all entries up to `last`. */
  onApplied(commands: readonly Entry[], results: readonly Result[], last: LogPosition): void;
  /** A snapshot that covers all entries up to `last` has replaced the state. */
  onRestored(last: LogPosition): void;
  onError(error: unknown): void;
}

/** Feeds committed entries to the state machine in order and in batches, and pauses while a snapshot is restored. */
export class Applier<Result> {
  readonly #machine: Machine<Result>;
  readonly #clock: Clock;
  readonly #budget: ApplyBudget;
  readonly #gate: ApplierPace['applyGate'];
  readonly #events: ApplierEvents<Result>;
  readonly #log: ApplierLog;
  #queue = new ApplyQueue();
  #isReading = false;
  #applied: LogIndex;
  #scheduled = false;
  #isHeld = false;
  #isStopped = false;
  /** The number of snapshots that are being restored or are waiting for an earlier restore. */
  #restoring = 0;
  #restored: Promise<void> = Promise.resolve();

  constructor(
    machine: Machine<Result>,
    pace: ApplierPace,
    applied: LogIndex,
    log: ApplierLog,
    events: ApplierEvents<Result>,
  ) {
    this.#log = log;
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
    return this.#queue.bytes;
  }

  /** Queues the entries up to `through`, which were committed before this start. They wait for {@link resume}. */
  enqueueStored(through: LogIndex): void {
    if (through > this.#applied)
      this.#queue.addStored({ from: logIndex(this.#applied + 1), through, bytes: 0 });
  }

  resume(): void {
    if (!this.#scheduled && !this.#queue.isEmpty) this.#schedule();
  }

  /** Queues committed entries and applies them, either now or, with `later`, once the current work is done. */
  enqueue(entries: readonly Entry[], later: boolean): void {
    if (entries.length === 0) return;
    this.#queue.add(entries);
    if (this.#queue.isTooLarge && this.#restoring === 0) this.#queue.spill(this.#log.durable());
    if (this.#scheduled || this.#restoring > 0) return;
    // One turn of the event loop may bring many messages that commit entries.
    if (later || this.#budget.isSpent) this.#schedule();
    else this.#applyTurn();
  }

  /** Drops the queued entries, and replaces the state with the state in a snapshot. */
  async restore(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#restoring++;
    this.#queue = new ApplyQueue();
    const before = this.#restored;
    this.#restored = before.then(() => this.#machine.restore(chunks));
    await this.#restored;
    this.#restoring--;
    this.#applied = meta.index;
    this.#events.onRestored(meta);
    if (!this.#scheduled) this.#applyTurn();
  }

  /** Stops applying entries. After a stop, the program may close the resources that its state machine writes to. */
  stop(): void {
    this.#isStopped = true;
  }

  #schedule(): void {
    this.#scheduled = true;
    this.#clock.defer(() => {
      this.#scheduled = false;
      this.#budget.renew();
      // One tick of the event loop may commit more entries than one turn applies. With only one turn per tick, the
      // backlog would keep growing.
      for (let turn = 0; turn < MAX_TURNS; turn++)
        if (!this.#applyTurn() || this.#queue.bytes <= BACKLOG_BYTES || this.#budget.isSpent) return;
    });
  }

  /** Returns whether another turn may follow at once. */
  #applyTurn(): boolean {
    if (this.#restoring > 0 || this.#isHeld || this.#isStopped) return false;
    const entries = this.#queue.take();
    if (entries === null) {
      this.#read();
      return false;
    }
    this.resume();
    try {
      this.#apply(entries);
      return true;
    } catch (error) {
      this.#events.onError(error);
      return false;
    }
  }

  #read(): void {
    const queue = this.#queue;
    const { unread } = queue;
    if (unread === null || this.#isReading) return;
    this.#isReading = true;
    this.#log.store
      .read(unread.from, unread.through, READ_BYTES)
      .then((entries) => {
        this.#isReading = false;
        // A snapshot may have replaced the log meanwhile.
        if (queue === this.#queue) queue.fill(entries ?? []);
        this.resume();
      })
      .catch((error: unknown) => this.#events.onError(error));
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
      this.#queue.putBack(entries.slice(end));
      if (!this.#scheduled && !this.#isHeld) this.#schedule();
    }
    const applied = headOf(entries, 0, end);
    const last = applied.at(-1);
    if (last === undefined) return;
    this.#applied = last.index;
    this.#events.onApplied(commandsIn(applied), results, last);
  }

  /** The entries that the gate lets through now. If there are none, applying resumes when the gate opens. */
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

function isCommand({ kind }: Entry): boolean {
  return kind === 'command';
}
