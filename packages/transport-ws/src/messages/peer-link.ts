import type { Clock, Message, NodeId, PeerFacts, Random } from '@seaworthy/core';

import { PER_FRAME_BYTES, PER_MESSAGE_BYTES } from '../codec/frame.ts';
import {
  BASIC_MESSAGE_TYPES,
  encodedMessageSize,
  isKnownType,
  itemsOf,
  MAX_ITEMS_PER_FRAME,
} from '../codec/message.ts';
import { Backoff } from '../connection/backoff.ts';
import type { Connection } from '../connection/connection.ts';
import type { Dialler } from '../connection/dialler.ts';
import { concerning, TransportError, type TransportErrorCode } from '../errors.ts';
import type { TransportLimits } from '../limits.ts';
import type { TrafficObserver } from '../traffic-observer.ts';
import type { LinkMonitor } from './link-monitor.ts';
import type { SharedFrames } from './shared-frames.ts';
import { UnreachableReport } from './unreachable-report.ts';
import type { LinkStatus } from './link-status.ts';

export interface PeerLinkOptions {
  readonly peer: NodeId;
  /** The peer's possible addresses, with the most likely address first. There is at least one. */
  readonly addresses: readonly string[];
  readonly dialler: Dialler;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: TransportLimits;
  readonly frames: SharedFrames;
  readonly monitor: LinkMonitor;
  readonly observer: () => TrafficObserver | null;
  readonly onFacts: (facts: PeerFacts) => void;
  readonly onUnreachable: () => void;
  readonly onWarning: (error: TransportError) => void;
}

/**
 * The codes with which the other side refuses this node. A connection that ends at once with such a code never worked.
 */
const REFUSALS: ReadonlySet<TransportErrorCode> = new Set(['wrong_cluster', 'outdated', 'unknown_node']);

/**
 * Messages are batched into frames of up to this size. The size is limited because the receiver cannot answer any
 * message before the whole frame has arrived.
 */
const MAX_SHARED_FRAME_BYTES = 1024 * 1024;

/** The link to one peer: a connection that this node dials and redials, and the messages that are sent on it. */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  readonly #backoff: Backoff;
  readonly #unreachable: UnreachableReport;
  #addresses: readonly string[];
  #address: string;
  /** Whether the last attempt, at {@link PeerLink.address}, failed. */
  #failed = false;
  /** The address that the peer reported when it connected to this node. */
  #calledFrom: string | null = null;
  /** The number of message types that the peer knew at the last handshake. */
  #messageTypes = BASIC_MESSAGE_TYPES;
  #state: LinkStatus['state'] = 'dialling';
  #connection: Connection | null = null;
  #closed: TransportError | null = null;
  #wake: () => void = () => undefined;
  #waiting: Message[] = [];
  #waitingBytes = 0;
  #sent = 0;
  #dropped = 0;
  /** The last warning about each address, and the last warning about messages. */
  readonly #warned = new Map<string, string>();
  readonly #finished: Promise<void>;

  /** Begins to dial. */
  constructor(options: PeerLinkOptions) {
    const { clock, random, limits, onUnreachable } = options;
    this.#options = options;
    this.#addresses = options.addresses;
    this.#address = options.addresses[0] as string;
    this.#backoff = new Backoff(limits.minBackoffMs, limits.maxBackoffMs, random);
    this.#unreachable = new UnreachableReport(clock, limits.unreachableIntervalMs, onUnreachable);
    this.#finished = this.#run();
  }

  get address(): string {
    return this.#address;
  }

  status(): LinkStatus {
    return {
      peer: this.#options.peer,
      address: this.#address,
      state: this.#state,
      queuedBytes: this.#waitingBytes + (this.#connection?.queuedBytes ?? 0),
      messagesSent: this.#sent,
      messagesDropped: this.#dropped,
    };
  }

  canSend(type: Message['type']): boolean {
    return isKnownType(type, this.#messageTypes);
  }

  /**
   * Sends the message in one frame with the caller's other messages. Drops it if there is no connection, or its queue
   * is full.
   */
  send(message: Message): void {
    // The peer may have been replaced by an older release since the sender asked.
    if (!this.canSend(message.type)) return;
    const { limits, peer } = this.#options;
    const bytes = PER_MESSAGE_BYTES + encodedMessageSize(message);
    const excess = whyTooLarge(bytes, itemsOf(message), limits);
    if (excess !== null) {
      this.#warn('messages', new TransportError('too_large', `a message to ${peer} ${excess}`));
      this.#drop(1);
      return;
    }
    const queuedBytes = this.#waitingBytes + (this.#connection?.queuedBytes ?? 0);
    if (this.#state !== 'open' || queuedBytes + bytes > limits.maxQueueBytes) {
      this.#drop(1);
      return;
    }
    // A node batches proposals and writes before it sends, so waiting for the event loop would only add latency.
    if (this.#waiting.length === 0) void Promise.resolve().then(() => this.#flush());
    this.#waiting.push(message);
    this.#waitingBytes += bytes;
  }

  /** Sends a notice, unless it would be queued behind other data. Returns whether it was sent. */
  notify(frame: Uint8Array): boolean {
    const connection = this.#state === 'open' ? this.#connection : null;
    if (connection?.open !== true || connection.queuedBytes > 0) return false;
    if (frame.byteLength > this.#options.limits.maxFrameBytes) return false;
    connection.send(frame);
    return true;
  }

  /**
   * Sets the peer's possible addresses. The link switches to the first address if that has changed, or if the address
   * in use is no longer listed.
   */
  redirect(addresses: readonly string[]): void {
    const [before] = this.#addresses;
    const [address = this.#address] = addresses;
    this.#addresses = addresses;
    const staysHere = address === before && addresses.includes(this.#address);
    if (staysHere || address === this.#address) return;
    this.#address = address;
    this.#failed = false;
    this.#warned.clear();
    this.#giveUpFor(address);
    this.#wake();
  }

  /** Call when the peer has connected, perhaps reporting its address. The next attempt then starts without waiting. */
  wake(address: string | null): void {
    this.#calledFrom = address;
    const isElsewhere = address !== null && address !== this.#address && this.#addresses.includes(address);
    if (this.#state === 'dialling' && this.#failed && isElsewhere) this.#giveUpFor(address);
    this.#wake();
  }

  #giveUpFor(address: string): void {
    this.#backoff.reset();
    this.#connection?.fail(new TransportError('closed', `${this.#options.peer} moved to ${address}`));
  }

  /** Like {@link close}, but first waits until all queued messages have been sent. */
  async finish(reason: TransportError): Promise<void> {
    this.#flush();
    this.#connection?.finish(reason);
    await this.#stop(reason);
  }

  /** Ends the connection and dials no more. */
  async close(reason: TransportError): Promise<void> {
    this.#connection?.fail(reason);
    await this.#stop(reason);
  }

  async #stop(reason: TransportError): Promise<void> {
    this.#closed ??= reason;
    this.#unreachable.stop();
    this.#wake();
    await this.#finished;
  }

  async #run(): Promise<void> {
    const { dialler, peer, clock, limits } = this.#options;
    while (this.#closed === null) {
      this.#state = 'dialling';
      if (this.#failed) this.#address = this.#nextAddress();
      const address = this.#address;
      const connection = dialler.connect(peer, address, 'messages');
      this.#connection = connection;
      const openedAt = await this.#introduce(connection);
      const reason = await connection.ended;
      this.#state = 'waiting';
      this.#connection = null;
      this.#drop(this.#waiting.length);
      this.#forgetWaiting();
      if (this.#mayStop()) return;
      this.#unreachable.lost();
      // Reset the backoff only if the connection lasted. If it breaks right after each handshake, dialling faster would
      // not help.
      const lasted = openedAt !== null && clock.monotonicNow() - openedAt >= limits.maxBackoffMs;
      if (lasted) this.#backoff.reset();
      const worked = lasted || (openedAt !== null && !REFUSALS.has(reason.code));
      if (worked) this.#warned.clear();
      // The link may have switched to another address meanwhile.
      if (address === this.#address) this.#failed = !worked;
      this.#warn(address, reason);
      await this.#pause(this.#backoff.next());
    }
  }

  /**
   * Whether the link has been closed. This is a method, so that the compiler does not keep a narrowed type of `#closed`
   * across an `await`.
   */
  #mayStop(): boolean {
    return this.#closed !== null;
  }

  /** Resolves with the time at which the handshake succeeded, or with null. */
  async #introduce(connection: Connection): Promise<number | null> {
    const { dialler, peer, clock, monitor, onFacts } = this.#options;
    try {
      const { facts, hasSameLimits, messageTypes } = await dialler.introduce(connection, peer, 'messages');
      if (!connection.open) return null;
      this.#state = 'open';
      this.#messageTypes = messageTypes;
      connection.observer = this.#options.observer();
      if (hasSameLimits) monitor.add(peer, 'outbound', connection);
      onFacts(facts);
      return clock.monotonicNow();
    } catch {
      return null; // `ended` tells why.
    }
  }

  /** Prefers the address that the peer reported. Otherwise tries the addresses in turn. */
  #nextAddress(): string {
    const [addresses, calledFrom] = [this.#addresses, this.#calledFrom];
    this.#calledFrom = null;
    if (calledFrom !== null && addresses.includes(calledFrom)) return calledFrom;
    return addresses[(addresses.indexOf(this.#address) + 1) % addresses.length] ?? this.#address;
  }

  #flush(): void {
    const messages = this.#waiting;
    this.#forgetWaiting();
    const connection = this.#connection;
    if (messages.length === 0) return;
    if (connection === null || !connection.open) {
      this.#drop(messages.length);
      return;
    }
    const { frames } = this.#options;
    for (const batch of this.#batches(messages)) connection.send(frames.encode(batch));
    this.#sent += messages.length;
  }

  /** Splits `messages` into batches that each fit in a frame. There is nearly always just one batch. */
  #batches(messages: readonly Message[]): readonly (readonly Message[])[] {
    const maxBytes = Math.min(this.#options.limits.maxFrameBytes, MAX_SHARED_FRAME_BYTES);
    const batches: Message[][] = [];
    let batch: Message[] = [];
    let batchBytes = PER_FRAME_BYTES;
    let batchItems = 0;
    for (const message of messages) {
      const bytes = PER_MESSAGE_BYTES + encodedMessageSize(message);
      const items = itemsOf(message);
      const isFull = batchBytes + bytes > maxBytes || batchItems + items > MAX_ITEMS_PER_FRAME;
      if (batch.length > 0 && isFull) {
        batches.push(batch);
        batch = [];
        batchBytes = PER_FRAME_BYTES;
        batchItems = 0;
      }
      batch.push(message);
      batchBytes += bytes;
      batchItems += items;
    }
    batches.push(batch);
    return batches;
  }

  #forgetWaiting(): void {
    this.#waiting = [];
    this.#waitingBytes = 0;
  }

  #drop(count: number): void {
    if (count === 0) return;
    this.#dropped += count;
    this.#unreachable.lost();
  }

  /** Raises each warning only once, until the link has worked again. */
  #warn(about: string, error: TransportError): void {
    if (error.message === this.#warned.get(about)) return;
    this.#warned.set(about, error.message);
    this.#options.onWarning(concerning(this.#options.peer, error));
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.clock.schedule(ms, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }
}

/** Says why a message is too large for any frame, or returns null if it fits. */
function whyTooLarge(bytes: number, items: number, { maxFrameBytes }: TransportLimits): string | null {
  if (bytes + PER_FRAME_BYTES > maxFrameBytes)
    return `takes ${bytes} bytes, but a frame holds at most ${maxFrameBytes}`;
  if (items > MAX_ITEMS_PER_FRAME)
    return `has ${items - 1} entries or commands, but a frame holds at most ${MAX_ITEMS_PER_FRAME - 1}`;
  return null;
}
