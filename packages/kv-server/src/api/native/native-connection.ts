import {
  decodeItems,
  encodeReplies,
  encodeWelcome,
  type ErrorReply,
  FRAME_FORWARD,
  FRAME_REQUESTS,
  FRAME_TRACES,
  type Item,
  type OutgoingReply,
  peekOperation,
  type Reply,
  replyBytes,
  type TraceContext,
  type Welcome,
  WireError,
} from '@seaworthy/client/wire';
import type { Cancel, Clock } from '@seaworthy/core';
import { owned } from '@seaworthy/core/internal';

import { SLOW_READER_MS } from '../../admission/output-account.ts';
import { Semaphore } from '../../admission/semaphore.ts';
import type { TickBudget } from '../../admission/tick-budget.ts';
import type { Caller } from '../../service/auth/caller.ts';
import type { KvService } from '../../service/kv-service.ts';
import { NO_MEMORY_FOR_WATCH, refusal, tooFast } from '../../service/refusals.ts';
import type { RequestContext } from '../../service/request-context.ts';
import type { ReplyCallback } from '../../util/reply-callback.ts';
import type { ClientSocket } from './client-socket.ts';
import { CLOSE } from './close-codes.ts';
import { EncodedRefusals } from './encoded-refusals.ts';
import { endOfFrame, partsOf, REQUESTS_PER_PART } from './frame-parts.ts';
import { OpenWatches } from './open-watches.ts';
import { tracesIn } from './trace-frame.ts';

/** High-water mark: above this many unsent bytes, the server stops reading from the client. */
export const PAUSE_BYTES = 4_194_304;
const RESUME_BYTES = 1_048_576;
/** Above this many unsent bytes, gets are refused. Replies to writes in flight are still queued. */
export const BUSY_BYTES = 16_777_216;
/** Above this many unsent bytes, the connection is closed. */
export const ABANDON_BYTES = 67_108_864;
export const SILENCE_MS = 45_000;
const CLOSE_MS = 2000;
/** The close timeout of an evicted connection. It is short, because the connection's slot is already in use again. */
const EVICTED_CLOSE_MS = 100;
/** Requests admitted in one tick of the event loop. */
export const REQUESTS_PER_TICK = 1_024;
/**
 * Requests up to this size skip memory accounting, which would slow reads by a tenth. The in-flight limit
 * bounds their memory.
 */
const UNCOUNTED_BYTES = 256;
/** A connection with at most this many requests in flight is a light client, and is served ahead of heavy clients. */
const LIGHT_CLIENT_REQUESTS = 32;
/**
 * The in-flight limit that is advertised to clients, although the server accepts more. It is better for further
 * requests to queue in the client. A request that times out there has certainly had no effect, and a deeper pipeline
 * adds no throughput.
 */
const ADVERTISED_IN_FLIGHT = 1_024;
/**
 * After this many `busy` replies in one tick, the connection is paused for `BACKOFF_MS`. Its next requests would be
 * refused too, and refusing them would take time from other clients.
 */
const MANY_REFUSALS = 256;
const BACKOFF_MS = 100;
/** Reply bytes sent to one connection in one tick. */
const REPLY_BYTES_PER_TICK = 1_048_576;
/**
 * The maximum size of a reply frame, unless a single reply is larger. A larger buffer would be mapped from the kernel
 * and released page by page for each frame, which costs more than all the other work of a read.
 */
const FRAME_BYTES = 65_536;
/** Maximum number of requests in a frame, unless the in-flight limit is higher. */
const MAX_REQUESTS_PER_FRAME = 65_536;

export interface NativeConnectionOptions {
  readonly socket: ClientSocket;
  readonly service: KvService;
  readonly caller: Caller;
  readonly clock: Clock;
  /** The per-tick request budget shared by all connections. */
  readonly budget: TickBudget;
  /** A separate budget for light clients, so that they do not wait behind thousands of requests. */
  readonly lightBudget: TickBudget;
  readonly welcome: Welcome;
  /** Whether to forward writes to the leader even if the client does not send {@link FRAME_FORWARD}. */
  readonly forwardWrites: boolean;
  /** Called when the client is redirected to the leader. */
  readonly onRedirect: () => void;
  /**
   * Called when the server closes the connection for a protocol violation, or because it cannot send a reply.
   */
  readonly onViolation: (code: number, reason: string) => void;
  readonly onClose: () => void;
}

/**
 * One connection of the native protocol. Requests are pipelined, and the replies of each tick of the event
 * loop are coalesced into frames.
 *
 * Backpressure keeps a slow reader from exhausting memory: as unsent replies grow, the connection is paused,
 * then its gets are refused, and finally it is closed.
 */
export class NativeConnection {
  readonly #options: NativeConnectionOptions;
  readonly #refusals = new EncodedRefusals();
  readonly #backpressure = new Semaphore(() => this.#unsentBytes() < PAUSE_BYTES);
  readonly #watches = new OpenWatches();
  /** The client's address without the port. */
  readonly #address: string;
  #traces = new Map<number, TraceContext>();
  /** The context that all requests share. It is replaced only when a field changes. */
  #context: RequestContext;
  #outgoing: OutgoingReply[] = [];
  #outgoingBytes = 0;
  /**
   * The socket's `bufferedAmount`, cached for this tick. Querying it for every request would slow reads by a few per
   * cent.
   */
  #bufferedBytes = 0;
  #flushScheduled = false;
  #inFlight = 0;
  /** Bytes of the requests in flight. */
  #requestBytes = 0;
  /**
   * The leader to which writes are forwarded, or null if they are not forwarded. Forwarding ends when the leader
   * changes, because the client may be able to reach the new leader.
   */
  #forwardTo: string | null;
  #closing = false;
  #cancelTermination: Cancel | undefined;
  #lastAliveAt: number;
  #lastRequestAt: number | null = null;
  #pausedSince: number | null = null;
  /** Number of frame parts that wait for the tick budget. */
  #queuedParts = 0;
  /** Number of `busy` replies in this tick. */
  #refusedNow = 0;
  #isBackingOff = false;

  constructor(options: NativeConnectionOptions) {
    this.#options = options;
    this.#lastAliveAt = options.clock.monotonicNow();
    const { socket, welcome, forwardWrites, onClose } = options;
    this.#address = socket.remote.slice(0, Math.max(0, socket.remote.lastIndexOf(':')));
    this.#forwardTo = forwardWrites ? welcome.leader : null;
    this.#context = {
      caller: options.caller,
      forwardWrites: false,
      isLightClient: true,
      isOrdered: true,
      whenWritable: this.#backpressure.take,
    };
    const queuedBytes = (): number => this.#outgoingBytes + socket.bufferedAmount;
    const { output } = options.caller;
    if (output !== undefined)
      output.multiplexer = {
        queuedBytes,
        fullBytes: REPLY_BYTES_PER_TICK,
        onDelay: () => socket.reportProgress?.(),
      };
    socket.listen({
      onMessage: (data, isBinary) => this.#onMessage(data, isBinary),
      onAlive: () => this.#markAlive(),
      onError: (error) => this.#closeForViolation(CLOSE.protocolError, error.message),
      onDrain: () => this.#resumeIfDrained(),
      onClose: () => {
        this.#closing = true;
        this.#cancelTermination?.();
        this.#backpressure.close();
        this.#watches.close();
        onClose();
      },
    });
    const inFlight = Math.min(welcome.limits.inFlight, ADVERTISED_IN_FLIGHT);
    socket.send(encodeWelcome({ ...welcome, pausesWatches: true, limits: { ...welcome.limits, inFlight } }));
  }

  /** The number of requests that are waiting for their answers. */
  get inFlight(): number {
    return this.#inFlight;
  }

  get isWaiting(): boolean {
    return this.#inFlight > 0;
  }

  get isPaused(): boolean {
    return this.#pausedSince !== null || this.#queuedParts > 0 || this.#isBackingOff;
  }

  /** When the last request arrived, or null if none has arrived. */
  get lastRequestAt(): number | null {
    return this.#lastRequestAt;
  }

  /**
   * Keepalive: pings the client, and closes the connection if the client has been silent or has not read its
   * replies for too long.
   */
  check(): void {
    const now = this.#options.clock.monotonicNow();
    if (this.#closing) return;
    // On a slow link, a ping waits behind the replies, so progress in reading also counts as a sign of life.
    const progressAt = this.#options.caller.output?.progressAt ?? -Infinity;
    const quietMs = now - Math.max(progressAt, this.#pausedSince ?? this.#lastAliveAt);
    if (this.#pausedSince !== null) {
      if (quietMs > SLOW_READER_MS)
        this.#drop(`the client did not read its replies for ${SLOW_READER_MS} ms`);
    } else if (quietMs > SILENCE_MS) this.#drop(`no response to pings for ${SILENCE_MS} ms`);
    else this.#options.socket.ping();
  }

  /** Closes this idle connection to free its slot. */
  evict(): void {
    this.#flush(Infinity);
    this.#end(CLOSE.tryAgainLater, 'busy: idle connection closed to make room for others', EVICTED_CLOSE_MS);
  }

  /** Flushes pending replies and closes gracefully. */
  close(code: number, reason: string): void {
    this.#flush(Infinity);
    this.#end(code, reason);
  }

  #onMessage(data: Uint8Array, isBinary: boolean): void {
    if (this.#closing) return;
    this.#markAlive();
    this.#lastRequestAt = this.#lastAliveAt;
    if (!isBinary) return this.#closeForViolation(CLOSE.unsupported, 'a frame must be binary');
    if (data[0] === FRAME_FORWARD && data.length === 1) {
      this.#forwardTo = this.#options.service.leader;
      return;
    }
    if (data[0] === FRAME_TRACES) return this.#onTraces(data);
    if (data[0] !== FRAME_REQUESTS) {
      const kind = data[0] === undefined ? 'nothing' : `0x${data[0].toString(16)}`;
      return this.#closeForViolation(
        CLOSE.protocolError,
        `expected a request frame (0x0${FRAME_REQUESTS.toString(16)}), found kind ${kind}`,
      );
    }
    try {
      const most = Math.max(MAX_REQUESTS_PER_FRAME, this.#options.service.limits.inFlight);
      const [first, ...others] = partsOf(data, most);
      const items = decodeItems(first);
      this.#takeWithinBudget(items.length, () => items);
      for (const part of others) this.#takeWithinBudget(REQUESTS_PER_PART, () => decodeItems(part));
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#closeForViolation(CLOSE.protocolError, error.message);
    }
  }

  #takeWithinBudget(count: number, items: () => readonly Item[]): void {
    const { socket, lightBudget } = this.#options;
    const isLightClient = this.#queuedParts === 0 && this.#inFlight + count <= LIGHT_CLIENT_REQUESTS;
    const budget = isLightClient ? lightBudget : this.#options.budget;
    if (budget.passes(count)) return this.#take(items());
    if (this.#queuedParts++ === 0) socket.pause();
    budget.later(count, () => {
      this.#take(items());
      if (--this.#queuedParts === 0) this.#resumeReading();
    });
  }

  #take(items: readonly Item[]): void {
    if (this.#closing) return;
    const { service, socket } = this.#options;
    this.#bufferedBytes = socket.bufferedAmount;
    const forwardWrites = this.#forwardTo !== null && this.#forwardTo === service.leader;
    if (forwardWrites !== this.#context.forwardWrites) this.#context = { ...this.#context, forwardWrites };
    service.together(() => {
      for (const item of items) this.#onRequest(item);
    });
  }

  #onRequest({ id, bytes }: Item): void {
    const { service } = this.#options;
    const op = peekOperation(bytes);
    if (op === 'watch' && this.#watches.control(id, bytes)) return;
    if (this.#inFlight >= service.limits.inFlight)
      return this.#refuseBusy(id, `too many open requests on this connection: ${this.#inFlight}`);
    if (this.#unsentBytes() > BUSY_BYTES && op === 'get')
      return this.#refuseBusy(id, 'the client reads its replies too slowly');
    const { rates } = service;
    const waitMs = rates === null ? 0 : rates.take(this.#address, bytes.length);
    if (waitMs > 0) return this.#refuse(id, tooFast(waitMs));
    // The watch's callbacks keep its request, which must not keep the rest of the frame.
    if (op === 'watch') return this.#onWatch(id, owned(bytes));
    if (bytes.length > UNCOUNTED_BYTES) return this.#onCounted(id, bytes);
    this.#inFlight++;
    const respond = (reply: Reply): void => {
      this.#inFlight--;
      this.#reply(id, reply);
    };
    this.#dispatch(id, bytes, respond);
  }

  #onWatch(id: number, bytes: Uint8Array): void {
    const { memoryGuard, watching } = this.#options.service;
    const release = memoryGuard.admitsAnother('watch', watching)
      ? memoryGuard.reserveWatchKeys(bytes.length)
      : null;
    if (release === null) return this.#refuseBusy(id, NO_MEMORY_FOR_WATCH);
    this.#inFlight++;
    this.#watches.begin(id, (onEnd) =>
      this.#options.service.openWatch(
        bytes,
        (reply, hasMore) => {
          if (!hasMore) {
            this.#inFlight--;
            release();
            onEnd();
          }
          this.#reply(id, reply);
        },
        this.#context,
      ),
    );
  }

  /** Handles a request that is large enough to count against request memory. */
  #onCounted(id: number, bytes: Uint8Array): void {
    const { service } = this.#options;
    const { memory } = service;
    const { length } = bytes;
    if (this.#requestBytes > 0 && this.#requestBytes + length > memory.shareOfOne)
      return this.#refuseBusy(
        id,
        `the open requests of this connection use too much memory: ${this.#requestBytes} bytes`,
      );
    if (!memory.take(length)) return this.#refuseBusy(id, 'the memory for requests is used up');
    this.#inFlight++;
    this.#requestBytes += length;
    const respond = (reply: Reply): void => {
      this.#inFlight--;
      this.#requestBytes -= length;
      memory.give(length);
      this.#reply(id, reply);
    };
    this.#dispatch(id, bytes, respond);
  }

  /** Stores the trace contexts for the requests of the next frame. */
  #onTraces(frame: Uint8Array): void {
    try {
      if (this.#options.welcome.traces === true) this.#traces = tracesIn(frame);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#closeForViolation(CLOSE.protocolError, error.message);
    }
  }

  #dispatch(id: number, bytes: Uint8Array, respond: ReplyCallback): void {
    const isLightClient = this.#inFlight <= LIGHT_CLIENT_REQUESTS;
    if (isLightClient !== this.#context.isLightClient) this.#context = { ...this.#context, isLightClient };
    const context = this.#traces.size === 0 ? this.#context : this.#tracedContext(id);
    this.#options.service.execute(bytes, respond, context);
  }

  /** The context of a request that may belong to a trace. */
  #tracedContext(id: number): RequestContext {
    const trace = this.#traces.get(id);
    if (trace === undefined) return this.#context;
    this.#traces.delete(id);
    return { ...this.#context, caller: { ...this.#options.caller, trace } };
  }

  #refuseBusy(id: number, message: string): void {
    this.#refuse(id, refusal('busy', message));
  }

  #refuse(id: number, why: ErrorReply): void {
    this.#reply(id, { ok: false, refusal: this.#options.service.refused(why) });
  }

  #reply(id: number, reply: Reply): void {
    if (this.#closing) return;
    if (!reply.ok && reply.refusal.code === 'busy') this.#refusedNow++;
    if (!reply.ok && reply.refusal.leader !== null) this.#options.onRedirect();
    const outgoing: OutgoingReply = reply.ok
      ? { id, answer: reply.answer }
      : { id, answer: null, refusal: this.#refusals.encode(reply.refusal) };
    this.#outgoing.push(outgoing);
    this.#setOutgoingBytes(this.#outgoingBytes + replyBytes(outgoing));
    if (this.#unsentBytes() > ABANDON_BYTES)
      return this.#drop(`more than ${ABANDON_BYTES} bytes of replies were not read`);
    this.#flushSoon();
  }

  #flushSoon(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    this.#options.clock.defer(() => {
      this.#flushScheduled = false;
      if (this.#refusedNow >= MANY_REFUSALS) this.#backOff();
      this.#refusedNow = 0;
      this.#flush(REPLY_BYTES_PER_TICK);
    });
  }

  /** Sends pending replies up to about `maxBytes`. The rest follows in later ticks, as the client reads. */
  #flush(maxBytes: number): void {
    const { socket, service } = this.#options;
    if (this.#pausedSince !== null && maxBytes < Infinity) return;
    const replies = this.#outgoing;
    const frameBytes = Math.min(service.limits.frameBytes, FRAME_BYTES);
    let bytes = 0;
    let start = 0;
    while (start < replies.length && bytes < maxBytes && !this.#closing) {
      const [end, length] = endOfFrame(replies, start, frameBytes);
      const some = start === 0 && end === replies.length ? replies : replies.slice(start, end);
      this.#send(some);
      bytes += length;
      start = end;
    }
    this.#outgoing = start === replies.length || this.#closing ? [] : replies.slice(start);
    this.#setOutgoingBytes(this.#outgoing.length === 0 ? 0 : this.#outgoingBytes - bytes);
    if (this.#closing) return;
    this.#bufferedBytes = socket.bufferedAmount;
    this.#backpressure.release();
    this.#options.caller.output?.resume();
    if (this.#bufferedBytes <= PAUSE_BYTES) {
      if (this.#outgoing.length > 0) this.#flushSoon();
    } else if (this.#pausedSince === null) {
      socket.pause();
      this.#pausedSince = this.#options.clock.monotonicNow();
    }
  }

  /**
   * An encoding failure closes only this connection. The client retries, and its session deduplicates the
   * writes.
   */
  #send(replies: readonly OutgoingReply[]): void {
    const { socket } = this.#options;
    try {
      if (socket.sendReplies === undefined) socket.send(encodeReplies(replies));
      else socket.sendReplies(replies);
    } catch (error) {
      this.#closeForViolation(CLOSE.internalError, `replies could not be sent: ${String(error)}`);
    }
  }

  #resumeIfDrained(): void {
    const { socket } = this.#options;
    this.#bufferedBytes = socket.bufferedAmount;
    this.#backpressure.release();
    if (this.#pausedSince === null || socket.bufferedAmount > RESUME_BYTES) return;
    this.#pausedSince = null;
    this.#markAlive();
    if (this.#outgoing.length > 0) this.#flushSoon();
    this.#resumeReading();
  }

  #backOff(): void {
    if (this.#isBackingOff || this.#closing) return;
    this.#isBackingOff = true;
    this.#options.socket.pause();
    this.#options.clock.schedule(BACKOFF_MS, () => {
      this.#isBackingOff = false;
      if (!this.#closing) this.#resumeReading();
    });
  }

  #resumeReading(): void {
    if (this.#pausedSince === null && this.#queuedParts === 0 && !this.#isBackingOff)
      this.#options.socket.resume();
  }

  #setOutgoingBytes(bytes: number): void {
    this.#options.caller.output?.hold(bytes - this.#outgoingBytes);
    this.#outgoingBytes = bytes;
  }

  #unsentBytes(): number {
    return this.#outgoingBytes + this.#bufferedBytes;
  }

  #markAlive(): void {
    this.#lastAliveAt = this.#options.clock.monotonicNow();
  }

  #drop(why: string): void {
    if (this.#unsentBytes() > 0) this.#options.caller.output?.reportDrop(`the connection was closed: ${why}`);
    this.#closeForViolation(CLOSE.policy, why);
  }

  #closeForViolation(code: number, reason: string): void {
    if (this.#closing) return;
    this.#options.onViolation(code, reason);
    this.#end(code, reason);
  }

  #end(code: number, reason: string, withinMs = CLOSE_MS): void {
    if (this.#closing) return;
    this.#closing = true;
    const { socket, clock } = this.#options;
    socket.resume();
    this.#cancelTermination = clock.schedule(withinMs, () => socket.terminate());
    socket.close(code, reason);
  }
}
