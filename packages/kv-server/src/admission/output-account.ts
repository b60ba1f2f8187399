import type { Socket } from 'node:net';

import { remoteOf } from '../util/remote-address.ts';
import { resetConnection, type SendQueues } from '../util/send-queues.ts';
import { writeInSlices } from '../util/write-in-slices.ts';
import type { OutputBudget } from './output-budget.ts';
import type { Waiter } from './semaphore.ts';

/** An answer shorter than this is written at once, so it need not be counted before it reaches its socket. */
export const SHORT_ANSWER_BYTES = 4_096;
/** The longest single write. */
export const SLICE_BYTES = 262_144;
/** Longer answers take turns on a multiplexed connection. */
export const TURN_BYTES = 16_384;
/**
 * A client that takes fewer bytes than this counts as not reading. Even a stopped client's kernel accepts pings and
 * headers.
 */
export const MIN_PROGRESS_BYTES = 4_096;
/** How long a client may read nothing while the node is at its limit. */
export const UNREAD_MS = 5_000;
/**
 * How long a client of a WebSocket, of server-sent events or of lines may read nothing, even if the node is not at
 * its limit.
 */
export const SLOW_READER_MS = 30_000;
/** A TLS connection keeps a buffer of this size anyway, and one as large as its longest write. */
const MIN_TLS_SLICE_BYTES = 16_000;

/**
 * What is to be sent. A `piece` of a long message gets nothing from the reserve. The answer to a `write` does not wait for
 * the link, because the history may be pinned meanwhile.
 */
export type OutputKind = 'answer' | 'piece' | 'write';

/** The gate that the producer of an answer asks for permission before it encodes the answer. */
export type OutputGate = Pick<OutputAccount, 'admits' | 'wait' | 'delayedReads'>;

/** A protocol whose answers share a connection and may overtake each other. */
export interface Multiplexer {
  /** The bytes that a new answer would wait behind. The protocol calls {@link OutputAccount.resume} when they shrink. */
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
 * Accounts for the bytes that wait for one client, whichever API it uses: the bytes in its socket, and the bytes
 * that an API holds for it. Long answers are admitted one after another as the link takes them, so a short answer
 * has little to wait behind.
 */
export class OutputAccount {
  /** Set by a protocol whose own flow control stops the whole connection. */
  isBlocked = false;
  multiplexer: Multiplexer | null = null;
  /** The connection is closed when its client has read nothing for this long, even if the node has room. */
  maxUnreadMs = Infinity;
  /** How many confirmed reads wait for the link, or for their turn to scan. */
  delayedReads = 0;
  /** When a check last found that the client had sent something. */
  heardAt = -Infinity;
  /**
   * When a check last found that bytes were waiting, minus the time during which the client is known to have read
   * nothing.
   */
  progressAt = -Infinity;
  readonly budget: OutputBudget;
  readonly #socket: Socket;
  readonly #queueOverhead: () => number;
  /** Answers that wait for the budget, and those that also wait for the link; the oldest first. */
  readonly #waiting: WaitingAnswer[] = [];
  readonly #turns: WaitingAnswer[] = [];
  #bytes = 0;
  #held = 0;
  #inSocket = 0;
  #heard = 0;
  /** The bytes that the kernel has taken, and those of them that count as unsent. */
  #written = 0;
  #inKernel = 0;
  /** The bytes taken from the budget's reserve. Each byte that is sent returns one byte to the reserve. */
  #reserved = 0;
  /** The value of `#written` at which the latest long answer has left. */
  #turnEndsAt = 0;
  /** `sent` had reached the client at `since`, and all that waited then has reached it once that number is `end`. */
  #stalled: { readonly since: number; readonly sent: number; readonly end: number } | null = null;
  /** For how long the client had read nothing at the latest reading of the send queues. */
  #unreadMs = 0;
  /** Whether bytes have had to wait, and no reading has found the kernel's send queue empty since. */
  #isLagging = false;
  /** The value of `#written` when the latest reading began. */
  #writtenBeforeReading = 0;
  /** Answers that were admitted and are not read yet. */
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

  /** The size of the answer that only the budget delays; undefined if there is none. */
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

  /** Whether bytes wait for the client, and not for the server. */
  get waitsForClient(): boolean {
    return this.isBlocked || this.#inSocket + this.#inKernel > 0;
  }

  /** Whether only the kernel's send queue can tell if the client reads. */
  get isLagging(): boolean {
    return this.#isLagging;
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
    // An API releases what it has written, so the socket need not be asked for each answer that is added.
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

  /** Calls `run(true)` when the producer should ask {@link admits} again at once, and `run(false)` if the client is gone. */
  wait(bytes: number, run: Waiter, kind: OutputKind = 'answer'): void {
    if (this.#isClosed) return run(false);
    this.#queueOf(bytes, kind).push({ bytes, run });
    this.budget.enqueue(this);
  }

  /** Keeps the room of an admitted answer that is read in a later tick, until the returned function is first called. */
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

  /** Resolves when a piece of `bytes` may be encoded. Null if it may be now. */
  untilAdmitted(bytes: number): Promise<unknown> | null {
    if (this.admits(bytes, 'piece')) return null;
    return new Promise((resolve) => this.wait(bytes, () => resolve(this.admits(bytes, 'piece')), 'piece'));
  }

  /** The link may have room for the next long answer. */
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

  /** Notes what the client has sent, and whether it lags. */
  refresh(now: number): void {
    if (this.#socket.bytesRead > this.#heard) [this.#heard, this.heardAt] = [this.#socket.bytesRead, now];
    this.#setInKernel(this.budget.countsKernel ? this.#inKernel : 0);
    this.#isLagging ||= this.waitsForClient;
    // Readings may be far apart. Between two readings, the client is assumed to be reading.
    if (this.#isLagging) this.progressAt = now - this.#unreadMs;
  }

  /** A reading of the send queues begins. It may miss the bytes that are written from now on. */
  beginReading(): void {
    this.#writtenBeforeReading = this.#written;
  }

  /**
   * Processes a reading of the send queues that began at `beganAt`. Returns how long the client has read none of
   * its pending bytes.
   */
  measureUnreadMs(beganAt: number, now: number, queues: SendQueues): number {
    if (!this.#isLagging && !this.budget.countsKernel) return 0;
    const queued = queues.bytesOf(this.#socket);
    if (this.budget.countsKernel) this.#setInKernel(queued + this.#written - this.#writtenBeforeReading);
    // The kernel asks for more only when a third of its queue has left, which may be megabytes. This number also falls,
    // when the kernel takes a part of a slice.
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

  /** Every client takes a lost connection as the signal to reconnect and resume. */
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
    // Short answers are still produced, because the server reads on behalf of a disconnected client in order to
    // release its lock.
    for (const { run } of [...this.#waiting.splice(0), ...this.#turns.splice(0)]) run(true);
  }
}
