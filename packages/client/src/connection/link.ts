import { messageOf, formatMs, SeaworthyError } from '../errors.ts';
import { MAX_TIMER_MS } from '../options.ts';
import type { Endpoint } from '../system/endpoint.ts';
import { socketUrl } from '../system/endpoint.ts';
import type { Cancel, ClientPorts, Socket } from '../system/ports.ts';
import { Slab } from '../util/slab.ts';
import {
  decodeReply,
  decodeWelcome,
  encodeCommand,
  encodeItems,
  encodePause,
  encodeTrace,
  forEachItem,
  FRAME_FORWARD,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  FRAME_TRACES,
  WireError,
  type Item,
  type Operation,
  type Reply,
  type Welcome,
} from '../wire/index.ts';
import { FrameJoiner } from '../wire/parts.ts';
import type { Call } from './call.ts';
import { FailureDetector } from './failure-detector.ts';
import { InFlight } from './in-flight.ts';
import { StuckWrites } from './stuck-writes.ts';

/** Receives a link's events, and decides when to close it. */
export interface LinkOwner {
  onWelcome(link: Link, welcome: Welcome): void;
  /** No welcome came within the attempt timeout. Returns whether to wait much longer for it. */
  onOverdue?(link: Link, error: SeaworthyError): boolean;
  onReply(link: Link, call: Call, reply: Reply): void;
  /** The socket has drained after {@link Link.capacity} was 0 because of unsent bytes. */
  onWritable(link: Link): void;
  /** The last event, sent once. `lost` are the unanswered calls, in the order they were sent. */
  onClose(link: Link, error: SeaworthyError, lost: readonly Call[]): void;
}

/** The reply to {@link Link.ask}. */
interface TimedReply {
  readonly reply: Reply;
  readonly tookMs: number;
}

/** Backpressure: the link sends nothing more while its socket holds at least this many unsent bytes. */
const MAX_UNSENT_BYTES = 8_388_608;
/** A timer this late means that the process was paused; replies may be waiting unread. */
const LATE_MS = 100;
/**
 * An overdue handshake may take this many further attempt timeouts. After failed connections, Chromium delays the next
 * handshake by up to 5 s.
 */
const OVERDUE_TIMEOUTS = 9;
const NOTHING = new Uint8Array(0);

const slab = new Slab();
const frameMemory = (length: number): Uint8Array => slab.take(length);

/**
 * One multiplexed WebSocket connection to one server, with a failure detector for servers that stop
 * answering.
 */
export class Link {
  readonly endpoint: Endpoint;
  owner: LinkOwner;
  readonly #ports: ClientPorts;
  readonly #attemptTimeoutMs: number;
  readonly #socket: Socket;
  readonly #inFlight = new InFlight();
  /** The open requests of {@link Link.ask}, by id. */
  readonly #asked = new Map<number, (reply?: Reply) => void>();
  readonly #stuckWrites = new StuckWrites(this.#inFlight);
  readonly #joiner = new FrameJoiner();
  readonly #detector: FailureDetector;
  readonly #openedAt: number;
  #welcome: Welcome | undefined;
  #isOverdue = false;
  #closed = false;
  #isForwarding = false;
  #unsentBytes = 0;
  /** A write in flight whose latency is being sampled. */
  #timed: { readonly call: Call; readonly since: number } | undefined;
  #latencyMs = 0;
  #timer: Cancel | undefined;

  constructor(endpoint: Endpoint, owner: LinkOwner, ports: ClientPorts, attemptTimeoutMs: number) {
    this.endpoint = endpoint;
    this.owner = owner;
    this.#ports = ports;
    this.#attemptTimeoutMs = attemptTimeoutMs;
    this.#openedAt = ports.clock.monotonicNow();
    this.#detector = new FailureDetector(attemptTimeoutMs, this.#openedAt);
    this.#armTimer(attemptTimeoutMs);
    this.#socket = ports.connectSocket(socketUrl(endpoint), {
      onMessage: (message) => {
        if (!this.#closed) this.#onMessage(message);
      },
      onProgress: () => this.#detector.notePart(ports.clock.monotonicNow()),
      onClose: (reason) => {
        this.#fail(
          new SeaworthyError('unavailable', `${endpoint}: ${messageOf(reason)}`, { cause: reason }),
          false,
        );
      },
    });
  }

  /** The server's first message; undefined until it arrives. */
  get welcome(): Welcome | undefined {
    return this.#welcome;
  }

  get waiting(): number {
    return this.#inFlight.size;
  }

  /** The unanswered calls. */
  get calls(): readonly Call[] {
    return this.#inFlight.calls();
  }

  get isOpen(): boolean {
    return !this.#closed;
  }

  /** The shortest time that any answer on this link took. */
  get roundTripMs(): number {
    return this.#detector.roundTripMs;
  }

  /** How many calls may be sent now. */
  get capacity(): number {
    if (this.#closed || this.#welcome === undefined || this.#unsentBytes >= MAX_UNSENT_BYTES) return 0;
    return this.#welcome.limits.inFlight - this.#inFlight.size;
  }

  /** The estimated write latency at `now`; 0 without a recent sample. */
  latencyMs(now: number): number {
    const latest = now - this.#detector.progressAt > this.#latencyMs ? 0 : this.#latencyMs;
    return this.#timed === undefined ? latest : Math.max(latest, now - this.#timed.since);
  }

  /** The time since the link last delivered an answer, or transferred part of a message. */
  get quietMs(): number {
    return this.#ports.clock.monotonicNow() - this.#detector.progressAt;
  }

  get isTransferring(): boolean {
    return this.#detector.isTransferring(this.#ports.clock.monotonicNow());
  }

  /** Whether the server answers other calls, but not the writes. */
  get hasStuckWrites(): boolean {
    return this.#stuckWrites.exist;
  }

  /** Whether the server supports forwarding to the leader. */
  get canForward(): boolean {
    return this.#welcome?.leaderUrl !== undefined;
  }

  /** Whether forwarding was requested. */
  get isForwarding(): boolean {
    return this.#isForwarding;
  }

  /** Requests that this follower forward to the leader, until another node leads. */
  enableForwarding(): void {
    this.#isForwarding = true;
    this.#transmit(Uint8Array.of(FRAME_FORWARD));
  }

  /** Sends `calls` in one frame. */
  send(calls: readonly Call[]): void {
    const now = this.#ports.clock.monotonicNow();
    const traces: Item[] = [];
    const items = calls.map((call) => {
      const id = this.#inFlight.add(call, now);
      if (call.trace !== undefined) traces.push({ id, bytes: encodeTrace(call.trace) });
      return { id, bytes: call.beginAttempt() };
    });
    if (traces.length > 0 && this.#welcome?.traces === true)
      this.#transmit(encodeItems(FRAME_TRACES, traces));
    this.#transmit(encodeItems(FRAME_REQUESTS, items, frameMemory));
    const last = calls.at(-1);
    if (this.#timed === undefined && last?.changes === true) this.#timed = { call: last, since: now };
    if (this.#timer === undefined) this.#armTimer(this.#attemptTimeoutMs);
  }

  /**
   * Sends a request that only examines the server, and resolves with undefined if the link ends first. Its reply is no
   * sign of life, because a server that is cut off from its cluster still answers some of these requests.
   */
  ask(bytes: Uint8Array): Promise<TimedReply | undefined> {
    if (this.#closed) return Promise.resolve(undefined);
    const { clock } = this.#ports;
    const id = this.#inFlight.newId();
    const sentAt = clock.monotonicNow();
    return new Promise((resolve) => {
      this.#asked.set(id, (reply) => {
        this.#asked.delete(id);
        if (reply === undefined) return resolve(undefined);
        const tookMs = clock.monotonicNow() - sentAt;
        this.#detector.noteRoundTrip(tookMs);
        resolve({ reply, tookMs });
      });
      this.#transmit(encodeItems(FRAME_REQUESTS, [{ id, bytes }]));
    });
  }

  /**
   * Cancels a watch that was sent on this link. It stays in flight until the server confirms the
   * end.
   */
  endWatch(call: Call): void {
    const id = this.#inFlight.idOf(call);
    if (id !== undefined && !this.#closed)
      this.#transmit(
        encodeItems(FRAME_REQUESTS, [{ id, bytes: encodeCommand({ op: 'watch', body: NOTHING }) }]),
      );
  }

  /** Pauses or resumes a watch. Returns false if the watch is not open on this link, or the server cannot pause it. */
  pauseWatch(call: Call, isPaused: boolean): boolean {
    const id = this.#inFlight.idOf(call);
    if (id === undefined || this.#closed || this.#welcome?.pausesWatches !== true) return false;
    this.#transmit(encodeItems(FRAME_REQUESTS, [{ id, bytes: encodePause(isPaused) }]));
    return true;
  }

  /** Sends a request without waiting for its reply, and closes the link. */
  sendLast(bytes: Uint8Array): void {
    if (!this.#closed) this.#transmit(encodeItems(FRAME_REQUESTS, [{ id: this.#inFlight.newId(), bytes }]));
    this.close();
  }

  /** Closes the connection after flushing. The owner gets no more events. */
  close(): void {
    if (this.#end()) this.#socket.close();
  }

  /** Closes the connection at once. The owner gets no more events. */
  destroy(): void {
    if (this.#end()) this.#socket.destroy();
  }

  /** Ends the connection at once, as if it had broken. */
  abort(error: SeaworthyError): void {
    this.#fail(error, true);
  }

  #transmit(frame: Uint8Array): void {
    this.#unsentBytes += frame.length;
    this.#socket.send(frame, () => {
      const wasFull = this.#unsentBytes >= MAX_UNSENT_BYTES;
      this.#unsentBytes -= frame.length;
      if (wasFull && this.#unsentBytes < MAX_UNSENT_BYTES && !this.#closed) this.owner.onWritable(this);
    });
  }

  #onMessage(message: Uint8Array | string): void {
    try {
      if (typeof message === 'string') throw new WireError('invalid_request', 'the server sent text');
      if (this.#welcome === undefined) return this.#onWelcome(decodeWelcome(message));
      const frame = this.#joiner.add(message);
      if (frame === null) this.#detector.notePart(this.#ports.clock.monotonicNow());
      else this.#onReplies(frame);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      const text = `${this.endpoint} violates the protocol: ${error.message}`;
      this.#fail(new SeaworthyError('protocol', text, { cause: error }), true);
    }
  }

  #onWelcome(welcome: Welcome): void {
    this.#welcome = welcome;
    this.#detector.noteAnswer(this.#openedAt, this.#ports.clock.monotonicNow());
    this.#timer?.();
    this.#timer = undefined;
    this.owner.onWelcome(this, welcome);
  }

  #onReplies(frame: Uint8Array): void {
    if (frame[0] !== FRAME_REPLIES) throw new WireError('invalid_request', 'expected a frame of replies');
    forEachItem(frame, (id, start, end) => {
      if (!this.#closed) this.#onReply(id, decodeReply(frame, start, end), end - start);
    });
  }

  #onReply(id: number, reply: Reply, replyBytes: number): void {
    const call = this.#inFlight.get(id);
    if (call === undefined) {
      const settle = this.#asked.get(id);
      if (settle === undefined) throw new WireError('invalid_request', `a reply to no open request (${id})`);
      return settle(reply);
    }
    checkReply(call.request.op, reply);
    // A watch is answered when something changes, so its delay says nothing about the link.
    const bytes = call.request.op === 'watch' ? 0 : call.bytes.length + replyBytes;
    const sentAt = this.#inFlight.sentAt(id);
    const now = this.#ports.clock.monotonicNow();
    // A user with few permissions is denied the heartbeat watch; that error proves liveness too.
    if (reply.ok || call.request.op === 'watch') this.#detector.noteAnswer(sentAt, now, bytes);
    this.#stuckWrites.noteReply(sentAt, now);
    if (!call.staysOpenAfter(reply)) this.#inFlight.delete(id);
    if (this.#timed?.call === call) {
      // Errors come back quickly, so they are not used as samples of the write latency.
      if (reply.ok) this.#latencyMs = this.#detector.progressAt - this.#timed.since;
      this.#timed = undefined;
    }
    this.owner.onReply(this, call, reply);
  }

  #armTimer(delayMs: number): void {
    const { clock } = this.#ports;
    const due = clock.monotonicNow() + delayMs;
    this.#timer = clock.schedule(delayMs, () => {
      this.#timer = undefined;
      if (clock.monotonicNow() - due > LATE_MS) this.#armTimer(LATE_MS);
      else this.#onTimer();
    });
  }

  /**
   * Gives up on a server that answers nothing within the attempt timeout, even if the connection
   * seems open: the server may be paused, cut off from the client, or a leader cut off from its
   * followers.
   */
  #onTimer(): void {
    if (this.#welcome === undefined) return this.#onNoWelcome();
    const since = this.#inFlight.oldestSentAt;
    if (since === undefined) return;
    const { node } = this.#welcome;
    const calls = this.#inFlight.calls();
    const timeoutMs = this.#detector.timeoutMs(
      Math.max(...calls.map(({ stalls }) => stalls?.get(node) ?? 0)),
    );
    const leftMs = timeoutMs - Math.min(this.#ports.clock.monotonicNow() - since, this.quietMs);
    // Checks again within one attempt timeout, because the timeout shrinks once the stalled calls are answered.
    if (leftMs > 0) return this.#armTimer(Math.min(leftMs, this.#attemptTimeoutMs));
    for (const call of calls) (call.stalls ??= new Map()).set(node, (call.stalls.get(node) ?? 0) + 1);
    this.#fail(this.#silence(timeoutMs), true);
  }

  #onNoWelcome(): void {
    const error = this.#silence(this.#attemptTimeoutMs);
    if (this.#isOverdue || this.owner.onOverdue?.(this, error) !== true) return this.#fail(error, true);
    this.#isOverdue = true;
    if (!this.#closed) this.#armTimer(Math.min(OVERDUE_TIMEOUTS * this.#attemptTimeoutMs, MAX_TIMER_MS));
  }

  #silence(timeoutMs: number): SeaworthyError {
    return new SeaworthyError(
      'unavailable',
      `${this.endpoint} did not respond within ${formatMs(timeoutMs)}`,
    );
  }

  #fail(error: SeaworthyError, destroy: boolean): void {
    if (!this.#end()) return;
    if (destroy) this.#socket.destroy();
    this.owner.onClose(this, error, this.#inFlight.clear());
  }

  #end(): boolean {
    if (this.#closed) return false;
    this.#closed = true;
    this.#timer?.();
    for (const settle of this.#asked.values()) settle();
    return true;
  }
}

/** An answer that cannot belong to `op` means that requests and replies are out of step. */
function checkReply(op: Operation, reply: Reply): void {
  if (!reply.ok) return;
  const { succeeded, current, session } = reply.answer;
  const isValid =
    op === 'get'
      ? succeeded === (current !== null)
      : op === 'cas'
        ? !(succeeded && current !== null)
        : current === null && (op !== 'open-session' || session > 0);
  if (!isValid) throw new WireError('invalid_request', `an answer that does not belong to ${op}`);
}
