import type { Reply, TraceContext } from '@seaworthy/client/wire';
import { RaftError, type Clock, type ProposalOutcome, type ReadOutcome } from '@seaworthy/core';

import type { BulkThrottle } from '../admission/bulk-throttle.ts';
import { Semaphore } from '../admission/semaphore.ts';
import { LoadShedder, type LoadShedderOptions, type Ticket } from '../admission/load-shedder.ts';
import type { MemoryGuard } from '../admission/memory-guard.ts';
import type { Sender } from '../machine/access/sender.ts';
import type { Replies } from '../machine/kv-state-machine.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import type { HandoverGate } from './handover-gate.ts';
import type { KvNode } from './kv-node.ts';
import { LARGE_BYTES, WriteBatch } from './write-batch.ts';
import { sizeOf, type WriteCost } from './write-cost.ts';

/** A queue longer than is needed to keep the disk and the peers busy only adds latency. */
const WRITE_SHEDDING: LoadShedderOptions = { maxWaitMs: 500, initialLimit: 16_384, minLimit: 1_024 };
/** Counts bytes. Large writes may wait longer, but clients time out after 5 s. */
const LARGE_WRITE_SHEDDING: LoadShedderOptions = {
  maxWaitMs: 4_000,
  initialLimit: Infinity,
  minLimit: 2 * 1_048_576,
};
/** Bytes in flight per semaphore: each MiB occupies the disk, the peers and this process for a while. */
const MAX_COST_IN_FLIGHT = 2 * 1_048_576;

/** Bytes in flight in the lane without a semaphore, while the writes are slowed for lack of memory. */
const MAX_SLOWED_LIGHT_BYTES = 262_144;
/** A lane waits this long after the leader has refused a batch, instead of sending it the whole queue in vain. */
const BUSY_BACKOFF_MS = 100;
/** A transaction that scans more keys would delay other writes, and takes the lane for wide transactions. */
const MAX_LIGHT_SCAN_COST = 512;
const NO_MEMORY_FOR_COPIES = 'the server has too little memory for the answer; try again';

/** The queue through which one class of writes enters the log. */
interface Lane {
  readonly shedder: LoadShedder;
  /** Null: the bytes in flight are not limited. */
  readonly semaphore: Semaphore | null;
}

/**
 * Whether the requests of a batch keep their order. If they need not, a large write or a scan is proposed alone, and
 * the others do not wait for its lane.
 */
type Gathering = 'ordered' | 'unordered';

/** Writes that were done since the start. */
export interface WritesDone {
  count: number;
  /** The sum of their latencies. */
  waitedMs: number;
}

/** Counts writes, each on its own even where several share a log entry. */
export interface Proposals {
  pending: number;
  /** Refused by Raft, or with an unknown outcome. */
  failed: number;
}

export interface WriteBatcherOptions<Read> {
  readonly clock: Clock;
  readonly bulkThrottle: BulkThrottle;
  readonly memoryGuard: Pick<MemoryGuard, 'slowsWrites' | 'admitsCopies'>;
  readonly gate: HandoverGate;
  /** Counters that the batcher updates. */
  readonly done: WritesDone;
  /** The log time for an entry proposed now; 0 unless this node is the leader. */
  readonly logTime: () => number;
  /** Called with the reply of an applied write. */
  readonly onReply: (respond: ReplyCallback, reply: Reply) => void;
  /** Called when a write failed or its outcome is unknown. */
  readonly onFailure: (respond: ReplyCallback, error: RaftError) => void;
  /** Called when a linearizable read is confirmed and may be answered, or has failed. */
  readonly onRead: (read: Read, outcome: ReadOutcome) => void;
}

/**
 * Submits writes and linearizable reads to the Raft node. Requests that arrive together are batched into few
 * log entries. Each class of writes has its own lane with load shedding, which prevents head-of-line blocking
 * of light clients behind bulk work.
 */
export class WriteBatcher<Read> {
  readonly #options: WriteBatcherOptions<Read>;
  /** Writes of clients with few requests in flight. No semaphore, so they never queue behind bulk writes. */
  readonly #light: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: null };
  readonly #bulk: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  /** Transactions that scan many keys, which every replica must do. */
  readonly #wide: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  /** Large writes. This lane's shedder counts bytes; the others count writes. */
  readonly #large: Lane = { shedder: new LoadShedder(LARGE_WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  #batch: WriteBatch | null = null;
  #reads: Read[] = [];
  #gathering: Gathering | null = null;
  /**
   * When the current batch arrived. Reading the clock for each write would cost more than counting the write.
   */
  #gatheredAt = 0;
  /**
   * The lane in which an earlier write of this batch is queued; later requests follow it, to keep their
   * order.
   */
  #blockedLane: Lane | null = null;
  #inFlight = 0;
  #lightBytes = 0;
  #whenDrained: (() => void)[] = [];
  readonly proposals: Proposals = { pending: 0, failed: 0 };
  /** Set once the node has recovered. */
  node: KvNode | null = null;

  constructor(options: WriteBatcherOptions<Read>) {
    this.#options = options;
  }

  /** Requests that wait for their answers. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** Whether a write of about `bytes` would wait too long, and should be shed. */
  isFull(bytes: number, isLightClient: boolean, scanCost = 0): boolean {
    // Many small scans in one batch add up to a wide one.
    const together = scanCost === 0 ? 0 : scanCost + (this.#batch?.scanCost ?? 0);
    const lane = this.#laneOf(bytes > LARGE_BYTES, isLightClient, together);
    if (
      lane === this.#light &&
      this.#lightBytes > MAX_SLOWED_LIGHT_BYTES &&
      this.#options.memoryGuard.slowsWrites
    )
      return true;
    const now = this.#gathering === null ? this.#options.clock.monotonicNow() : this.#gatheredAt;
    // The transaction would join the lane in which its batch is already queued.
    return (scanCost === 0 ? lane : (this.#blockedLane ?? lane)).shedder.isFull(now);
  }

  /** Resolves when no request is in flight. */
  async drained(): Promise<void> {
    if (this.#inFlight > 0) await new Promise<void>((resolve) => this.#whenDrained.push(resolve));
  }

  /** Batches the requests that `hand` submits: their writes share log entries. */
  together(hand: () => void, gathering: Gathering): void {
    this.#gatheredAt = this.#options.clock.monotonicNow();
    this.#gathering = gathering;
    try {
      hand();
    } finally {
      this.#gathering = null;
      this.#submit();
    }
  }

  read(read: Read): void {
    this.#inFlight++;
    this.#reads.push(read);
    if (this.#gathering === null) this.#submit();
  }

  /** `entry`: whether other writes may share its log entry. `sender`: the user whose permissions the replicas check. */
  write(
    command: Uint8Array,
    respond: ReplyCallback,
    isLightClient: boolean,
    entry: 'shared' | 'own',
    cost: WriteCost,
    trace?: TraceContext,
    sender: Sender | null = null,
  ): void {
    const isSlow = sizeOf(command, cost) > LARGE_BYTES || cost.scanCost > 0;
    const isAlone = entry === 'own' || (isSlow && this.#gathering === 'unordered');
    this.#inFlight++;
    this.proposals.pending++;
    if (isAlone) this.#submitWrites();
    this.#batch ??= new WriteBatch();
    this.#batch.add(command, respond, isLightClient, cost, sender);
    if (trace !== undefined) this.#batch.trace(trace);
    if (this.#gathering === null) this.#submit();
    else if (isAlone || this.#batch.isFull) this.#submitWrites();
  }

  #newSemaphore(): Semaphore {
    return Semaphore.of(() =>
      this.#options.memoryGuard.slowsWrites ? 0 : MAX_COST_IN_FLIGHT * this.#options.bulkThrottle.share,
    );
  }

  #laneOf(isLarge: boolean, isLightClient: boolean, scanCost: number): Lane {
    if (scanCost > MAX_LIGHT_SCAN_COST) return this.#wide;
    return isLarge ? this.#large : isLightClient ? this.#light : this.#bulk;
  }

  /** Submits the batch; reads last, because they must see the writes that arrived with them. */
  #submit(): void {
    const reads = this.#reads;
    this.#reads = [];
    this.#submitWrites();
    const semaphore = this.#blockedLane?.semaphore ?? null;
    this.#blockedLane = null;
    if (reads.length === 0) return;
    if (semaphore === null) this.#confirm(reads);
    else semaphore.take(() => this.#confirm(reads));
  }

  /** Calls `settle` once the local state may answer a linearizable read. */
  barrier(settle: (outcome: ReadOutcome) => void): void {
    const { gate } = this.#options;
    gate.enter(() =>
      this.node?.read((outcome) => {
        gate.leave();
        settle(outcome);
      }),
    );
  }

  #confirm(reads: readonly Read[]): void {
    this.barrier((outcome) => {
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
    // The memory for requests bounds the other bytes in the lane without a semaphore, but not the copies.
    const isLight = batch.isLightClient && (batch.copiedBytes === 0 || this.#lightBytes < MAX_COST_IN_FLIGHT);
    const lane = this.#blockedLane ?? this.#laneOf(batch.isLarge, isLight, batch.scanCost);
    const { shedder, semaphore } = lane;
    const amount = lane === this.#large ? batch.bytes : batch.weight;
    const { clock, bulkThrottle } = this.#options;
    const ticket = shedder.enter(amount, clock.monotonicNow());
    if (semaphore === null) {
      const { bytes } = batch;
      this.#lightBytes += bytes;
      return this.#propose(batch, shedder, ticket, () => (this.#lightBytes -= bytes));
    }
    const { cost } = batch;
    const begin = (): void => {
      const since = clock.monotonicNow();
      const release = (): void => semaphore.release(cost);
      this.#propose(batch, shedder, ticket, (isBusy) =>
        isBusy ? clock.schedule(BUSY_BACKOFF_MS, release) : bulkThrottle.afterWrite(since, release),
      );
    };
    if (!semaphore.take(begin, cost) && this.#gathering !== 'unordered') this.#blockedLane = lane;
  }

  #propose(batch: WriteBatch, shedder: LoadShedder, ticket: Ticket, onEnd: (isBusy: boolean) => void): void {
    const { clock, gate, done, logTime, onReply, onFailure, memoryGuard } = this.#options;
    const entry = batch.encode();
    // Stamp when proposing, as a third-party `KvNode` need not call `finish`, and again when the node takes the entry. A
    // paused leader may be deposed by then, and would forward a time far ahead of its successor's: leases
    // would expire early.
    const stamp = (): void => batch.stamp(entry, logTime());
    const onOutcome = (outcome: ProposalOutcome<Replies>): void => {
      gate.leave();
      if (outcome.ok) {
        const now = clock.monotonicNow();
        shedder.done(ticket, now);
        done.count += batch.responders.length;
        done.waitedMs += batch.responders.length * (now - ticket.since);
      } else {
        shedder.giveUp(ticket);
        // Without a leader nothing was proposed, and the caller tries again, many times a second.
        if (outcome.error.code !== 'not_leader') this.proposals.failed += batch.responders.length;
      }
      this.proposals.pending -= batch.responders.length;
      onEnd(!outcome.ok && outcome.error.code === 'busy');
      batch.responders.forEach((respond, position) => {
        this.#inFlight--;
        if (outcome.ok) onReply(respond, outcome.result[position] as Reply);
        else onFailure(respond, outcome.error);
      });
      this.#noticeDrained();
    };
    gate.enter(() => {
      stamp();
      // This is checked late, because the answers of the earlier batches count too. The outcome must not be
      // delivered within this call.
      if (memoryGuard.admitsCopies(batch.copiedBytes)) this.node?.propose(entry, onOutcome, stamp);
      else clock.defer(() => onOutcome({ ok: false, error: new RaftError('busy', NO_MEMORY_FOR_COPIES) }));
    });
  }

  #noticeDrained(): void {
    if (this.#inFlight === 0) for (const resolve of this.#whenDrained.splice(0)) resolve();
  }
}
