import type { Socket } from 'node:net';

import { remoteOf } from '../util/remote-address.ts';
import { resetConnection, type SendQueues } from '../util/send-queues.ts';
import { writeInSlices } from '../util/write-in-slices.ts';
import type { ListReservation } from './list-memory.ts';
import type { OutputBudget } from './output-budget.ts';
import type { Waiter } from './semaphore.ts';

/** An answer shorter than this is written at once, so it need not be counted before it reaches its socket. */
export const SHORT_ANSWER_BYTES = 4_096;
/** The longest single write. */
export const SLICE_BYTES = 262_144;
/** Answers longer than this take turns on a multiplexed connection. */
export const TURN_BYTES = 16_384;
/**
 * A client that accepts fewer bytes than this counts as not reading. Even the kernel of a stopped client accepts pings
 * and headers.
 */
export const MIN_PROGRESS_BYTES = 4_096;
/** How long a client may go without reading while the node is at its limit of unsent bytes. */
export const UNREAD_MS = 5_000;
/**
 * How long a client of a WebSocket, of server-sent events or of a stream of lines may go without reading, even if the
 * node is not at its limit.
 */
export const SLOW_READER_MS = 30_000;
/**
 * The smallest write on a TLS connection. Such a connection always keeps a buffer of this size, and it also keeps a
 * buffer as large as its longest write.
 */
const MIN_TLS_SLICE_BYTES = 16_000;

/**
 * The kind of output. A `piece` of a long message may not use the reserve. The answer to a `write` does not wait for
 * its turn on the connection, because the history may stay pinned during that wait.
 */
export type OutputKind = 'answer' | 'piece' | 'write';

/** The gate that the producer of an answer asks for permission before it encodes the answer. */
export type OutputGate = Pick<OutputAccount, 'admits' | 'wait' | 'delayedReads'>;

/** A protocol whose answers share a connection and may overtake each other. */
export interface Multiplexer {
  /**
   * The bytes that a new answer would wait behind. The protocol calls {@link OutputAccount.resume} when this number
   * falls.
   */
  readonly queuedBytes: () => number;
  /** Long answers wait while this much is queued. */
  readonly fullBytes: number;
  /** Called a few times a second while an answer waits for the work of other clients. */
  readonly onDelay?: () => void;
}

interface WaitingAnswer {
  readonly bytes: number;
  readonly run: Waiter;
}

const accounts = new WeakMap<object, OutputAccount>();

export function openAccount(socket: Socket, budget: OutputBudget): void {
  accounts.set(socket, new OutputAccount(socket, budget));
}

/** Undefined for a connection that no listener of the server has accepted. */
export function outputOf(socket: object): OutputAccount | undefined {
  return accounts.get(socket);
}

/**
 * Accounts for the bytes that wait to be sent to one client, whichever API it uses. These are the bytes in its socket
 * and the bytes that an API holds for it. Long answers are admitted one at a time, as fast as the connection (the link)
 * carries them, so a short answer has little to wait behind.
 */
export class OutputAccount {
  /** Set by a protocol whose own flow control stops the whole connection. */
  isBlocked = false;
  multiplexer: Multiplexer | null = null;
  /** The connection is closed when its client has read nothing for this long, even if the node is below its limit. */
  maxUnreadMs = Infinity;
  /** The number of confirmed reads that are waiting for the connection to drain, or for their turn to scan. */
  delayedReads = 0;
  /** When a check last found that the client had sent something. */
  heardAt = -Infinity;
  /**
   * When the client is last assumed to have read. This is the time of the last check that found bytes waiting, minus
   * the time for which the client is known to have read nothing.
   */
  progressAt = -Infinity;
  readonly budget: OutputBudget;
  readonly #socket: Socket;
  readonly #queueOverhead: () => number;
  /**
   * `#waiting` holds the answers that wait only for the budget. `#turns` holds the answers that also wait for their
   * turn on the connection. Both are ordered oldest first.
   */
  readonly #waiting: WaitingAnswer[] = [];
  readonly #turns: WaitingAnswer[] = [];
  /** The lists that are being sent to the client. */
  readonly #lists = new Set<ListReservation>();
  #bytes = 0;
  #held = 0;
  #inSocket = 0;
  #heard = 0;
  /** `#written` counts all bytes handed to the kernel. `#inKernel` is the part of them that still counts as unsent. */
  #written = 0;
  #inKernel = 0;
  /** The bytes taken from the budget's reserve. Each byte that is sent returns one byte to the reserve. */
  #reserved = 0;
  /** The value that `#written` will have once the latest long answer has been handed to the kernel. */
  #turnEndsAt = 0;
  /**
   * The client's last known progress. At the time `since`, it had received `sent` bytes. Once it has received `end`
   * bytes, it has everything that was waiting at that time.
   */
  #stalled: { readonly since: number; readonly sent: number; readonly end: number } | null = null;
  /** For how long the client had read nothing at the latest reading of the send queues. */
  #unreadMs = 0;
  /** Whether bytes have had to wait, and the kernel's send queue has not been found empty since then. */
  #isLagging = false;
  /** The value of `#written` when the latest reading of the send queues began. */
  #writtenBeforeReading = 0;
  /** The bytes of the answers that were admitted but have not been read from the store yet. */
  #promised = 0;
  /** The queue whose answer is being resumed. */
  #resumed: WaitingAnswer[] | null = null;
  #isClosed = false;

  constructor(socket: Socket, budget: OutputBudget) {
    this.#socket = socket;
    this.budget = budget;
    budget.accounts.add(this);
    const tlsSlice = (): number => Math.min(SLICE_BYTES, Math.max(MIN_TLS_SLICE_BYTES, budget.fairShare));
    this.#queueOverhead = writeInSlices(
      socket,
      'encrypted' in socket ? tlsSlice : () => SLICE_BYTES,
      (bytes) => {
        this.#written += bytes;
        if (budget.countsKernel) this.#inKernel += bytes;
        else this.#returnReserve(bytes);
        budget.onSent(bytes);
        this.hold(0);
        // Over TLS, even a short write waits for a moment.
        if (this.#inSocket > (this.maxUnreadMs < Infinity ? 0 : SHORT_ANSWER_BYTES)) budget.startChecks();
        this.resume();
      },
    );
    socket.once('close', () => this.#close());
  }

  /** The size of the next answer that waits only for the budget, or undefined if there is none. */
  get nextBytes(): number | undefined {
    return this.#nextQueue[0]?.bytes;
  }

  get waitsForLink(): boolean {
    return this.#turns.length > 0;
  }

  /** Whether a long answer is likely to wait. */
  get isContended(): boolean {
    return this.waitsForLink || !this.#isLinkFree || this.budget.isContended;
  }

  get isEmpty(): boolean {
    return this.#bytes <= this.budget.fairShare;
  }

  /** Whether output is waiting because of the client rather than the server. */
  get waitsForClient(): boolean {
    return this.isBlocked || this.#inSocket + this.#inKernel > 0;
  }

  /** Whether the client is behind, so that only the kernel's send queue can show whether it is still reading. */
  get isLagging(): boolean {
    return this.#isLagging;
  }

  /** Whether other calls are waiting for the client to read its lists. */
  get delaysLists(): boolean {
    for (const list of this.#lists) if (list.delaysOthers) return true;
    return false;
  }

  get #nextQueue(): WaitingAnswer[] {
    return this.#waiting.length === 0 && this.#isLinkFree ? this.#turns : this.#waiting;
  }

  /**
   * Short answers may keep the queue full for ever, so the link also counts as free once the previous long answer
   * has left.
   */
  get #isLinkFree(): boolean {
    const fullBytes = this.multiplexer?.fullBytes ?? Infinity;
    // An API may queue an answer some microtasks after it was admitted.
    if (this.budget.turnBytesOf(this) >= fullBytes) return false;
    return this.#written >= this.#turnEndsAt || this.#queuedBytes < fullBytes;
  }

  get #queuedBytes(): number {
    return this.#promised + (this.multiplexer?.queuedBytes() ?? 0);
  }

  /** Counts `bytes` that an API keeps for the client. A negative number releases them. */
  hold(bytes: number): void {
    this.#held += bytes;
    // An API releases bytes after it has written them to the socket. It is therefore enough to check the socket on a
    // release, and not for each added answer.
    if (bytes <= 0) this.#inSocket = this.#socket.writableLength;
    const total = this.#isClosed ? 0 : this.#held + this.#inSocket + this.#queueOverhead() + this.#inKernel;
    if (total !== this.#bytes) this.budget.add(total - this.#bytes);
    this.#bytes = total;
  }

  /** Whether an answer of `bytes` may be encoded now. If not, its producer discards it and calls {@link wait}. */
  admits(bytes: number, kind: OutputKind = 'answer'): boolean {
    if (this.#isClosed) return bytes <= this.budget.fairShare;
    const queue = this.#queueOf(bytes, kind);
    if (this.#resumed === queue) {
      this.#resumed = null;
      return true;
    }
    const isNext = queue === this.#waiting || (queue.length === 0 && this.#isLinkFree);
    if (isNext && (this.#bytes + bytes <= this.budget.fairShare || this.budget.take(bytes))) {
      if (queue === this.#turns) this.#beginTurn(bytes);
      return true;
    }
    if (kind === 'piece' || this.#reserved + bytes > this.budget.reserveShare) return false;
    this.#reserved += bytes;
    this.budget.reservedBytes += bytes;
    this.budget.startChecks();
    return true;
  }

  /**
   * Queues an answer. Calls `run(true)` when the producer should call {@link admits} again, which it must do at once.
   * Calls `run(false)` if the client is gone.
   */
  wait(bytes: number, run: Waiter, kind: OutputKind = 'answer'): void {
    if (this.#isClosed) return run(false);
    this.#queueOf(bytes, kind).push({ bytes, run });
    this.budget.enqueue(this);
  }

  /**
   * Reserves capacity for an admitted answer that will be read from the store in a later tick. The first call of the
   * returned function releases the capacity.
   */
  promise(bytes: number): () => void {
    this.#promised += bytes;
    this.hold(bytes);
    return () => {
      this.#promised -= bytes;
      this.hold(-bytes);
      bytes = 0;
      this.resume();
    };
  }

  /** Keeps a reservation until the returned function is called, or the connection closes. */
  keep(reservation: ListReservation): () => void {
    if (this.#isClosed) reservation.close();
    else this.#lists.add(reservation);
    return () => {
      this.#lists.delete(reservation);
      reservation.close();
    };
  }

  /** Resolves when a piece of `bytes` may be encoded. Returns null if the piece may be encoded now. */
  untilAdmitted(bytes: number): Promise<unknown> | null {
    if (this.admits(bytes, 'piece')) return null;
    return new Promise((resolve) => this.wait(bytes, () => resolve(this.admits(bytes, 'piece')), 'piece'));
  }

  /** Call this when the connection may have capacity for the next long answer. */
  resume(): void {
    if (this.#turns.length > 0 && this.#isLinkFree) this.budget.enqueue(this);
  }

  /** Resumes the next answer, and returns its size. */
  admitNext(): number {
    const queue = this.#nextQueue;
    const next = queue.shift();
    if (next === undefined) return 0;
    if (queue === this.#turns) this.#beginTurn(next.bytes);
    this.#resumed = queue;
    next.run(true);
    this.#resumed = null;
    return next.bytes;
  }

  /** Records whether the client has sent anything since the last check, and whether it is behind with reading. */
  refresh(now: number): void {
    if (this.#socket.bytesRead > this.#heard) [this.#heard, this.heardAt] = [this.#socket.bytesRead, now];
    this.#setInKernel(this.budget.countsKernel ? this.#inKernel : 0);
    this.#isLagging ||= this.waitsForClient;
    // The send queues may be sampled only rarely. Between two samples, the client is assumed to be reading.
    if (this.#isLagging) this.progressAt = now - this.#unreadMs;
  }

  /**
   * Call this when a reading of the kernel's send queues begins. The reading may miss bytes that are written from now
   * on.
   */
  beginReading(): void {
    this.#writtenBeforeReading = this.#written;
  }

  /**
   * Processes a reading of the send queues that began at `beganAt`. Returns for how long the client has not read any of
   * its pending bytes.
   */
  measureUnreadMs(beganAt: number, now: number, queues: SendQueues): number {
    if (!this.#isLagging && !this.budget.countsKernel) return 0;
    const queued = queues.bytesOf(this.#socket);
    if (this.budget.countsKernel) this.#setInKernel(queued + this.#written - this.#writtenBeforeReading);
    // `#written` alone is too coarse, because the kernel accepts more only when a third of its queue has been sent,
    // which may be megabytes. Note that `sent` can also fall, namely when the kernel has accepted only part of a slice.
    const sent = this.#written - queued;
    const stalled = this.#stalled;
    const hasRead =
      stalled === null ||
      Math.abs(sent - stalled.sent) >= MIN_PROGRESS_BYTES ||
      (sent >= stalled.end && !this.isBlocked);
    this.#isLagging = queued > 0 || this.waitsForClient;
    if (!this.#isLagging) this.#stalled = null;
    else if (hasRead) this.#stalled = { since: now, sent, end: this.#written + this.#inSocket };
    return (this.#unreadMs = Math.max(0, beganAt - (this.#stalled?.since ?? now)));
  }

  #setInKernel(bytes: number): void {
    const left = this.#inKernel - bytes;
    this.#inKernel = bytes;
    this.hold(0);
    // An answer may have been shorter than its estimate, or not sent at all.
    this.#returnReserve(Math.max(left, this.#reserved - this.#bytes));
  }

  /** Closes the connection. Every client treats a lost connection as the signal to reconnect and resume. */
  drop(why: string): void {
    if (this.#socket.destroyed) return;
    this.reportDrop(`the connection was closed: ${why}`);
    resetConnection(this.#socket);
  }

  /** Counts and logs that the server has given up on sending something to this client. */
  reportDrop(what: string): void {
    this.budget.reportDrop(`${remoteOf(this.#socket)}: ${what}`);
  }

  #queueOf(bytes: number, kind: OutputKind): WaitingAnswer[] {
    return bytes > TURN_BYTES && kind !== 'write' && this.multiplexer !== null ? this.#turns : this.#waiting;
  }

  #beginTurn(bytes: number): void {
    this.#turnEndsAt = this.#written + this.#queuedBytes + bytes;
    this.budget.countTurn(this, bytes);
  }

  #returnReserve(bytes: number): void {
    const returned = Math.max(0, Math.min(this.#reserved, bytes));
    this.#reserved -= returned;
    this.budget.reservedBytes -= returned;
  }

  #close(): void {
    this.#isClosed = true;
    this.budget.accounts.delete(this);
    this.hold(0);
    this.#returnReserve(Infinity);
    for (const list of this.#lists) list.close();
    // Short answers are still produced, because the server reads on behalf of a disconnected client in order to
    // release its lock.
    for (const { run } of [...this.#waiting.splice(0), ...this.#turns.splice(0)]) run(true);
  }
}
