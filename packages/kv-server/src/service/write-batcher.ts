// `WriteBatcher` queues writes and packs them into log entries. It has a separate queue, called a _lane_, for
// transactions that scan many keys. Each such transaction is weighted by the keys that it scans, because every replica
// repeats the scan. The weight is estimated from the state when the transaction arrives, so it does not account for a
// value that grows before the transaction is applied.
import type { ErrorReply, Reply, TraceContext } from '@seaworthy/client/wire';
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
import { TOO_MANY_WRITES } from './refusals.ts';
import { LARGE_BYTES, WriteBatch } from './write-batch.ts';
import { sizeOf, type WriteCost } from './write-cost.ts';

/**
 * The load shedding for ordinary writes. A queue only needs to keep the disk and the peers busy, and any further length
 * just adds latency.
 */
const WRITE_SHEDDING: LoadShedderOptions = { maxWaitMs: 500, initialLimit: 16_384, minLimit: 1_024 };
/**
 * The load shedding for large writes, which counts bytes. Large writes may wait longer than others, but clients time
 * out after 5 s.
 */
const LARGE_WRITE_SHEDDING: LoadShedderOptions = {
  maxWaitMs: 4_000,
  initialLimit: Infinity,
  minLimit: 2 * 1_048_576,
};
/**
 * The most bytes that each semaphore lets be in flight. Each MiB occupies the disk, the peers and this process for a
 * while.
 */
const MAX_COST_IN_FLIGHT = 2 * 1_048_576;

/**
 * The most bytes in flight in the lane for light clients, which has no semaphore. This limit applies only while writes
 * are slowed for lack of memory.
 */
const MAX_SLOWED_LIGHT_BYTES = 262_144;
/** After the leader has refused a batch, its lane waits this long instead of sending the rest of its queue in vain. */
const BUSY_BACKOFF_MS = 100;
/** A transaction that scans more keys than this would delay other writes, so it uses the lane for wide transactions. */
const MAX_LIGHT_SCAN_COST = 512;
const NO_MEMORY_FOR_COPIES = 'the server has too little memory for the answer; try again';

/** The queue through which one class of writes enters the log. */
interface Lane {
  readonly shedder: LoadShedder;
  /** Limits the bytes in flight. Null if they are not limited. */
  readonly semaphore: Semaphore | null;
}

/**
 * Whether the requests of a batch keep their order. If they need not, a large write or a scan is proposed separately,
 * so that the other requests do not wait in its lane.
 */
type Gathering = 'ordered' | 'unordered';

/** The writes that have been completed since the server started. */
export interface WritesDone {
  count: number;
  /** The sum of their latencies. */
  waitedMs: number;
}

/** Counts writes individually, even if several of them share a log entry. */
export interface Proposals {
  pending: number;
  /** The writes that Raft refused, or whose outcome is unknown. */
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
 * Submits writes and linearizable reads to the Raft node. Requests that arrive together are batched into a few log
 * entries. Each class of writes has its own queue, called a lane, with its own load shedding. This keeps light clients
 * from being blocked behind bulk work.
 */
export class WriteBatcher<Read> {
  readonly #options: WriteBatcherOptions<Read>;
  /**
   * The lane for the writes of clients with few requests in flight. It has no semaphore, so these writes never queue
   * behind bulk writes.
   */
  readonly #light: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: null };
  readonly #bulk: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  /** The lane for transactions that make every replica scan many keys. */
  readonly #wide: Lane = { shedder: new LoadShedder(WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  /** Large writes. This lane's shedder counts bytes; the others count writes. */
  readonly #large: Lane = { shedder: new LoadShedder(LARGE_WRITE_SHEDDING), semaphore: this.#newSemaphore() };
  #batch: WriteBatch | null = null;
  #reads: Read[] = [];
  #gathering: Gathering | null = null;
  /**
   * When the current batch arrived. The clock is read once per batch, because reading it for each write would cost more
   * than counting the write.
   */
  #gatheredAt = 0;
  /**
   * The lane in which an earlier write of this batch is queued. Later requests use the same lane, so that they keep
   * their order.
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

  /** The number of requests that are waiting for their answers. */
  get inFlight(): number {
    return this.#inFlight;
  }

  /** The refusal of a write that {@link isFull} would shed, or null. */
  whyFull(bytes: number, isLightClient: boolean, scanCost = 0): ErrorReply | null {
    return this.isFull(bytes, isLightClient, scanCost) ? TOO_MANY_WRITES : null;
  }

  /** Whether a write of about `bytes` would wait too long, and should be shed. */
  isFull(bytes: number, isLightClient: boolean, scanCost = 0): boolean {
    // Many small scans in one batch add up to a wide scan.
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

  /** Batches the requests that the callback `hand` submits, so that their writes share log entries. */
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

  /**
   * Submits a write. `entry` says whether other writes may share its log entry. `sender` is the user whose permissions
   * the replicas check.
   */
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

  /** Submits the batch. Reads are submitted last, because they must see the writes that arrived with them. */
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
    // The lane for light clients has no semaphore. The memory limit for requests bounds the bytes of its commands, but
    // not the stored values that they copy. A batch that copies values therefore uses that lane only while the lane is
    // not full.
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
    // Stamp the entry twice: now, because a third-party `KvNode` need not call `finish`, and again when the node
    // accepts the entry. A leader that was paused in between may have been deposed by then. With the first stamp, it
    // would forward a time far ahead of its successor's time, and leases would expire early.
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
        // Do not count `not_leader` as a failure. Nothing was proposed, and the caller retries many times a second.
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
      // The memory for copies is checked this late because the answers of the earlier batches count too. A refusal is
      // deferred, because the outcome must not be delivered within this call.
      if (memoryGuard.admitsCopies(batch.copiedBytes)) this.node?.propose(entry, onOutcome, stamp);
      else clock.defer(() => onOutcome({ ok: false, error: new RaftError('busy', NO_MEMORY_FOR_COPIES) }));
    });
  }

  #noticeDrained(): void {
    if (this.#inFlight === 0) for (const resolve of this.#whenDrained.splice(0)) resolve();
  }
}
