import type { Reply, TraceContext } from '@seaworthy/client/wire';
import type { Clock, ProposalOutcome, RaftError, ReadOutcome } from '@seaworthy/core';

import type { BulkThrottle } from '../admission/bulk-throttle.ts';
import { ByteSemaphore } from '../admission/byte-semaphore.ts';
import { LoadShedder, type LoadShedderOptions, type Ticket } from '../admission/load-shedder.ts';
import type { Sender } from '../machine/access/sender.ts';
import type { Replies } from '../machine/kv-state-machine.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import type { KvNode } from './kv-node.ts';
import { LARGE_BYTES, WriteBatch } from './write-batch.ts';

/** More than what keeps disk and peers busy only makes everybody wait. */
const WRITE_SHEDDING: LoadShedderOptions = { maxWaitMs: 500, initialLimit: 16_384, minLimit: 1_024 };
/** Counts bytes. Whoever writes much waits longer, and clients give up after 5 s. */
const LARGE_WRITE_SHEDDING: LoadShedderOptions = {
  maxWaitMs: 4_000,
  initialLimit: Infinity,
  minLimit: 2 * 1_048_576,
};
/** Bytes that are on their way into the log at a time behind each gate: each MiB keeps disk, peers and this process for a while. */
const MAX_COST_IN_FLIGHT = 2 * 1_048_576;

/** Transactions that go through more keys keep others waiting. */
const MAX_LIGHT_SCAN_COST = 512;

/** The way that writes of a kind take into the log. */
interface Lane {
  readonly shedder: LoadShedder;
  /** Null lets everything pass. */
  readonly semaphore: ByteSemaphore | null;
}

/** Writes that were done since the start. */
export interface WritesDone {
  count: number;
  /** How long all of them took, one added to the other. */
  waitedMs: number;
}

export interface ProposerOptions<Read> {
  readonly clock: Clock;
  readonly bulkThrottle: BulkThrottle;
  /** Is kept up to date. */
  readonly done: WritesDone;
  /** The time for what goes into the log now; 0 where this node does not know it. */
  readonly logTime: () => number;
  /** A write has its reply. */
  readonly onReply: (respond: ReplyCallback, reply: Reply) => void;
  /** A write came to nothing, or nobody knows. */
  readonly onFailure: (respond: ReplyCallback, error: RaftError) => void;
  /** Whether a read may be answered from here on, or why not. */
  readonly onRead: (read: Read, outcome: ReadOutcome) => void;
}

/** Hands writes and linearizable reads to the node: those that come together in few entries of the log, and fairly. */
export class Proposer<Read> {
  readonly #options: ProposerOptions<Read>;
  /** Of clients that have little under way: they wait for no gate, and so for nobody who has more. */
  readonly #light: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: null };
  readonly #bulk: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  /** Transactions that go through many keys, on every node. */
  readonly #wide: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  /** Large writes. Its line counts bytes, the others writes. */
  readonly #large: Lane = { shedder: new LoadShedder(LARGE_WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  #batch: WriteBatch | null = null;
  #reads: Read[] = [];
  #gathering = false;
  /** When what is being gathered came: to ask the clock for each write would cost more than to count it. */
  #gatheredAt = 0;
  /** Where a write waits that came together with what comes next, which is to follow it. */
  #blockedLane: Lane | null = null;
  #inFlight = 0;
  #whenDrained: (() => void)[] = [];
  /** Set once the node has recovered. */
  node: KvNode | null = null;

  constructor(options: ProposerOptions<Read>) {
    this.#options = options;
  }

  /** Requests that wait for their answers. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Whether a write of about so many bytes would wait for too long. */
  isFull(bytes: number, isLightClient: boolean, scanCost = 0): boolean {
    // Many narrow ones together are wide, too.
    const together = scanCost === 0 ? 0 : scanCost + (this.#batch?.scanCost ?? 0);
    const lane = this.#laneOf(bytes > LARGE_BYTES, isLightClient, together);
    const now = this.#gathering ? this.#gatheredAt : this.#options.clock.monotonicNow();
    // It would wait where what came with it waits.
    return (scanCost === 0 ? lane : (this.#blockedLane ?? lane)).shedder.isFull(now);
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

  /** `entry`: whether other writes may share its entry of the log. `scanCost`: the keys that its ranges go through. `sender`: the user whose rights the replicas check. */
  write(
    command: Uint8Array,
    respond: ReplyCallback,
    isLightClient: boolean,
    entry: 'shared' | 'own',
    scanCost: number,
    trace?: TraceContext,
    sender: Sender | null = null,
  ): void {
    const isAlone = entry === 'own';
    this.#inFlight++;
    if (isAlone) this.#submitWrites();
    this.#batch ??= new WriteBatch();
    this.#batch.add(command, respond, isLightClient, scanCost, sender);
    if (trace !== undefined) this.#batch.trace(trace);
    if (!this.#gathering) this.#submit();
    else if (isAlone || this.#batch.isFull) this.#submitWrites();
  }

  #newSemaphore(): ByteSemaphore {
    return new ByteSemaphore(MAX_COST_IN_FLIGHT, () => this.#options.bulkThrottle.share);
  }

  #laneOf(isLarge: boolean, isLightClient: boolean, scanCost: number): Lane {
    if (scanCost > MAX_LIGHT_SCAN_COST) return this.#wide;
    return isLarge ? this.#large : isLightClient ? this.#light : this.#bulk;
  }

  /** Hands over what was gathered; the reads last, for they are to see the writes that came with them. */
  #submit(): void {
    const reads = this.#reads;
    this.#reads = [];
    this.#submitWrites();
    const semaphore = this.#blockedLane?.semaphore ?? null;
    this.#blockedLane = null;
    if (reads.length === 0) return;
    if (semaphore === null) this.#confirm(reads);
    else
      semaphore.take(0, () => {
        this.#confirm(reads);
        semaphore.ended(0);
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
    const lane = this.#blockedLane ?? this.#laneOf(batch.isLarge, batch.isLightClient, batch.scanCost);
    const { shedder, semaphore } = lane;
    const amount = lane === this.#large ? batch.bytes : batch.weight;
    const { clock, bulkThrottle } = this.#options;
    const ticket = shedder.enter(amount, clock.monotonicNow());
    if (semaphore === null) return this.#propose(batch, shedder, ticket);
    const { cost } = batch;
    const begin = (): void => {
      const since = clock.monotonicNow();
      this.#propose(batch, shedder, ticket, () =>
        bulkThrottle.afterWrite(since, () => semaphore.ended(cost)),
      );
    };
    if (!semaphore.take(cost, begin)) this.#blockedLane = lane;
  }

  #propose(batch: WriteBatch, shedder: LoadShedder, ticket: Ticket, onEnd?: () => void): void {
    const { clock, done, logTime, onReply, onFailure } = this.#options;
    const entry = batch.encode();
    // Now, as a `KvNode` of somebody else's need not call `finish`; and again when the node takes it. A leader that was paused may be
    // deposed by then, and would pass a time on that is far ahead of its successor's: leases would end early.
    const stamp = (): void => batch.stamp(entry, logTime());
    stamp();
    const onOutcome = (outcome: ProposalOutcome<Replies>): void => {
      if (outcome.ok) {
        const now = clock.monotonicNow();
        shedder.done(ticket, now);
        done.count += batch.responders.length;
        done.waitedMs += batch.responders.length * (now - ticket.since);
      } else shedder.giveUp(ticket);
      onEnd?.();
      batch.responders.forEach((respond, position) => {
        this.#inFlight--;
        if (outcome.ok) onReply(respond, outcome.result[position] as Reply);
        else onFailure(respond, outcome.error);
      });
      this.#noticeDrained();
    };
    this.node?.propose(entry, onOutcome, stamp);
  }

  #noticeDrained(): void {
    if (this.#inFlight === 0) for (const resolve of this.#whenDrained.splice(0)) resolve();
  }
}
