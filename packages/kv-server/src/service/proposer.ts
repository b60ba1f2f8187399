import type { Clock, ProposalOutcome, RaftError, ReadOutcome } from '@seaworthy/core';
import type { Reply, TraceContext } from '@seaworthy/client/wire';

import type { RightOfWay } from '../admission/bulk-throttle.ts';
import { Gate } from '../admission/byte-semaphore.ts';
import { WaitingLine, type LineOptions, type Place } from '../admission/load-shedder.ts';
import type { Sender } from '../machine/access/sender.ts';
import type { Replies } from '../machine/kv-state-machine.ts';
import type { KvNode } from './kv-node.ts';
import type { Settle } from './service-options.ts';
import { LARGE_BYTES, WriteBatch } from './write-batch.ts';

/** More than what keeps disk and peers busy only makes everybody wait. */
const WRITES_LINE: LineOptions = { patienceMs: 500, atFirst: 16_384, atLeast: 1_024 };
/** Counts bytes. Whoever writes much waits longer, and clients give up after 5 s. */
const LARGE_LINE: LineOptions = { patienceMs: 4_000, atFirst: Infinity, atLeast: 2 * 1_048_576 };
/** Bytes that are on their way into the log at a time behind each gate: each MiB keeps disk, peers and this process for a while. */
const COST_UNDER_WAY = 2 * 1_048_576;

/** Transactions that go through more keys keep others waiting. */
const MODEST_BREADTH = 512;

/** The way that writes of a kind take into the log. */
interface Lane {
  readonly line: WaitingLine;
  /** Null lets everything pass. */
  readonly gate: Gate | null;
}

/** Writes that were done since the start. */
export interface WritesDone {
  count: number;
  /** How long all of them took, one added to the other. */
  waitedMs: number;
}

export interface SubmissionOptions<Read> {
  readonly clock: Clock;
  readonly rightOfWay: RightOfWay;
  /** Is kept up to date. */
  readonly done: WritesDone;
  /** The time for what goes into the log now; 0 where this node does not know it. */
  readonly logTime: () => number;
  /** A write has its reply. */
  readonly onReply: (settle: Settle, reply: Reply) => void;
  /** A write came to nothing, or nobody knows. */
  readonly onFailure: (settle: Settle, error: RaftError) => void;
  /** Whether a read may be answered from here on, or why not. */
  readonly onRead: (read: Read, outcome: ReadOutcome) => void;
}

/** Hands writes and linearizable reads to the node: those that come together in few entries of the log, and fairly. */
export class Submission<Read> {
  readonly #options: SubmissionOptions<Read>;
  /** Of clients that have little under way: they wait for no gate, and so for nobody who has more. */
  readonly #few: Lane = { line: new WaitingLine(WRITES_LINE), gate: null };
  readonly #many: Lane = { line: new WaitingLine(WRITES_LINE), gate: this.#newGate() };
  /** Transactions that go through many keys, on every node. */
  readonly #wide: Lane = { line: new WaitingLine(WRITES_LINE), gate: this.#newGate() };
  /** Large writes. Its line counts bytes, the others writes. */
  readonly #large: Lane = { line: new WaitingLine(LARGE_LINE), gate: this.#newGate() };
  #batch: WriteBatch | null = null;
  #reads: Read[] = [];
  #gathering = false;
  /** When what is being gathered came: to ask the clock for each write would cost more than to count it. */
  #gatheredAt = 0;
  /** Where a write waits that came together with what comes next, which is to follow it. */
  #heldUpIn: Lane | null = null;
  #inFlight = 0;
  #whenDrained: (() => void)[] = [];
  /** Set once the node has recovered. */
  node: KvNode | null = null;

  constructor(options: SubmissionOptions<Read>) {
    this.#options = options;
  }

  /** Requests that wait for their answers. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Whether a write of about so many bytes would wait for too long. */
  isFull(bytes: number, isModest: boolean, breadth = 0): boolean {
    // Many narrow ones together are wide, too.
    const together = breadth === 0 ? 0 : breadth + (this.#batch?.breadth ?? 0);
    const lane = this.#laneOf(bytes > LARGE_BYTES, isModest, together);
    const now = this.#gathering ? this.#gatheredAt : this.#options.clock.monotonicNow();
    // It would wait where what came with it waits.
    return (breadth === 0 ? lane : (this.#heldUpIn ?? lane)).line.isFull(now);
  }

  /** Resolves when no request is in flight. */
  async drained(): Promise<void> {
    if (this.#inFlight > 0) await new Promise<void>((resolve) => this.#whenDrained.push(resolve));
  }

  /** What `hand` submits came together: writes share entries of the log, in their order. */
  together(hand: () => void): void {
    this.#gatheredAt = this.#options.clock.monotonicNow();
    this.#gathering = true;
    try {
      hand();
    } finally {
      this.#gathering = false;
      this.#submit();
    }
  }

  read(read: Read): void {
    this.#inFlight++;
    this.#reads.push(read);
    if (!this.#gathering) this.#submit();
  }

  /** `isAlone`: its entry of the log holds nothing else. `breadth`: the keys that its ranges go through. `sender`: whom the replicas are to judge. */
  write(
    command: Uint8Array,
    settle: Settle,
    isModest: boolean,
    isAlone: boolean,
    breadth: number,
    trace?: TraceContext,
    sender: Sender | null = null,
  ): void {
    this.#inFlight++;
    if (isAlone) this.#submitWrites();
    this.#batch ??= new WriteBatch();
    this.#batch.add(command, settle, isModest, breadth, sender);
    if (trace !== undefined) this.#batch.trace(trace);
    if (!this.#gathering) this.#submit();
    else if (isAlone || this.#batch.isFull) this.#submitWrites();
  }

  #newGate(): Gate {
    return new Gate(COST_UNDER_WAY, () => this.#options.rightOfWay.share);
  }

  #laneOf(isLarge: boolean, isModest: boolean, breadth: number): Lane {
    if (breadth > MODEST_BREADTH) return this.#wide;
    return isLarge ? this.#large : isModest ? this.#few : this.#many;
  }

  /** Hands over what was gathered; the reads last, for they are to see the writes that came with them. */
  #submit(): void {
    const reads = this.#reads;
    this.#reads = [];
    this.#submitWrites();
    const gate = this.#heldUpIn?.gate ?? null;
    this.#heldUpIn = null;
    if (reads.length === 0) return;
    if (gate === null) this.#confirm(reads);
    else
      gate.take(0, () => {
        this.#confirm(reads);
        gate.ended(0);
      });
  }

  #confirm(reads: readonly Read[]): void {
    this.node?.read((outcome) => {
      for (const read of reads) {
        this.#inFlight--;
        this.#options.onRead(read, outcome);
      }
      this.#noticeDrained();
    });
  }

  #submitWrites(): void {
    const batch = this.#batch;
    this.#batch = null;
    if (batch === null) return;
    const lane = this.#heldUpIn ?? this.#laneOf(batch.isLarge, batch.isModest, batch.breadth);
    const { line, gate } = lane;
    const amount = lane === this.#large ? batch.bytes : batch.weight;
    const { clock, rightOfWay } = this.#options;
    const place = line.enter(amount, clock.monotonicNow());
    if (gate === null) return this.#propose(batch, line, place);
    const { cost } = batch;
    const begin = (): void => {
      const since = clock.monotonicNow();
      this.#propose(batch, line, place, () => rightOfWay.afterWrite(since, () => gate.ended(cost)));
    };
    if (!gate.take(cost, begin)) this.#heldUpIn = lane;
  }

  #propose(batch: WriteBatch, line: WaitingLine, place: Place, onEnd?: () => void): void {
    const { clock, done, logTime, onReply, onFailure } = this.#options;
    const entry = batch.encode();
    // Now, as a `KvNode` of somebody else's need not call `finish`; and again when the node takes it. A leader that was paused may be
    // deposed by then, and would pass a time on that is far ahead of its successor's: leases would end early.
    const stamp = (): void => batch.stamp(entry, logTime());
    stamp();
    const onOutcome = (outcome: ProposalOutcome<Replies>): void => {
      if (outcome.ok) {
        const now = clock.monotonicNow();
        line.done(place, now);
        done.count += batch.settles.length;
        done.waitedMs += batch.settles.length * (now - place.since);
      } else line.giveUp(place);
      onEnd?.();
      batch.settles.forEach((settle, position) => {
        this.#inFlight--;
        if (outcome.ok) onReply(settle, outcome.result[position] as Reply);
        else onFailure(settle, outcome.error);
      });
      this.#noticeDrained();
    };
    this.node?.propose(entry, onOutcome, stamp);
  }

  #noticeDrained(): void {
    if (this.#inFlight === 0) for (const resolve of this.#whenDrained.splice(0)) resolve();
  }
}
