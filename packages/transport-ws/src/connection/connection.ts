import type { Cancel, Clock } from '@seaworthy/core';
import type { WebSocket } from 'ws';

import { badFrame } from '../codec/bytes.ts';
import { checkedFrame, withChecksum } from '../codec/checksum.ts';
import { TransportError, type TransportErrorCode } from '../errors.ts';
import { MAX_TIMER_MS, type TransportLimits } from '../limits.ts';
import type { TrafficObserver } from '../traffic-observer.ts';
import { closeCodeOf, closeReason, errorCodeOf } from './close-codes.ts';
import type { Pipe } from './pipe.ts';

const OPEN = 1;
const BYTES_PER_TICK = 262_144;
/**
 * The side that normally only answers pings waits this many ping intervals for the next ping, and then sends a ping
 * itself.
 */
const PATIENCE_INTERVALS = 1.5;

/** The handler for a frame that is not expected. */
export function refuseFrame(): never {
  throw badFrame('unexpected frame');
}

/** The code and the reason with which the other side closed the connection. */
export interface Farewell {
  readonly code: TransportErrorCode;
  readonly message: string;
}

/**
 * Wraps one WebSocket. The connection carries only binary frames, reports a single reason when it ends, and always ends
 * if the other side falls silent.
 */
export class Connection implements Pipe {
  onFrame: (frame: Uint8Array) => void = refuseFrame;
  observer: TrafficObserver | null = null;
  readonly ended: Promise<TransportError>;
  /** Resolves when the WebSocket handshake is complete, and rejects if the socket closes first. */
  readonly opened: Promise<void>;
  /** The name of the other side in error messages. */
  readonly remote: string;

  readonly #socket: WebSocket;
  readonly #clock: Clock;
  readonly #limits: TransportLimits;
  #reason: TransportError | null = null;
  /** Whether the connection is closing, but first waits until all queued frames are sent. */
  #isPatient = false;
  #cancelDeadline: Cancel;
  #cancelPing: Cancel = () => undefined;
  #silentPings = 0;
  #arePingsSuspended = false;
  #heardAt = 0;
  #sentAt = 0;
  #unthrottledBytes = 0;
  #pings = 0;
  #pongs = 0;
  /**
   * The one ping whose round trip is being measured. Pongs arrive in order, so counting them identifies the matching
   * pong.
   */
  #timed: { readonly ping: number; readonly since: number } | null = null;
  #sentBytes = 0;
  #backlog = { sentBytes: 0, queuedBytes: 0 };
  #farewell: Farewell | null = null;
  #hasChecksums = false;

  /**
   * Wraps a socket that is connecting or has just connected. The handshake must be complete within
   * `handshakeTimeoutMs`.
   */
  constructor(socket: WebSocket, remote: string, clock: Clock, limits: TransportLimits) {
    this.#socket = socket;
    this.remote = remote;
    this.#clock = clock;
    this.#limits = limits;
    this.#cancelDeadline = clock.schedule(limits.handshakeTimeoutMs, () =>
      this.fail(
        new TransportError(
          'timeout',
          `${remote} did not complete the handshake in ${limits.handshakeTimeoutMs} ms`,
        ),
      ),
    );
    socket.on('message', (data, isBinary) => this.#receive(data as Buffer, isBinary));
    const heard = (): void => this.noteBytes();
    socket.on('ping', heard);
    socket.on('pong', heard);
    socket.on('pong', () => this.#onPong());
    socket.on('error', (error) => this.#failed(error));
    this.ended = new Promise((resolve) => {
      socket.on('close', (code, reason) => resolve(this.#closed(code, reason.toString())));
    });
    this.opened =
      socket.readyState === OPEN
        ? Promise.resolve()
        : new Promise((resolve, reject) => {
            socket.on('open', resolve);
            void this.ended.then(reject);
          });
    this.opened.catch(() => undefined);
  }

  get open(): boolean {
    return this.#reason === null && this.#socket.readyState === OPEN;
  }

  /** How the other side closed the connection; null if it did not close it, or only echoed this side's close frame. */
  get farewell(): Farewell | null {
    return this.#farewell;
  }

  /** The number of bytes that are still queued for sending. */
  get queuedBytes(): number {
    return this.#socket.bufferedAmount;
  }

  /** The time since anything last arrived. */
  get silentMs(): number {
    return this.#clock.monotonicNow() - this.#heardAt;
  }

  /** The time since anything was last sent. */
  get unusedMs(): number {
    return this.#clock.monotonicNow() - this.#sentAt;
  }

  send(frame: Uint8Array): void {
    if (!this.open) return;
    const bytes = this.#hasChecksums ? withChecksum(frame) : frame;
    this.#sentAt = this.#clock.monotonicNow();
    this.#sentBytes += bytes.byteLength;
    this.observer?.onSent(bytes.byteLength);
    this.#socket.send(bytes);
  }

  /** From now on every frame has a checksum, in both directions. */
  useChecksums(): void {
    this.#hasChecksums = true;
  }

  /** Call once the handshake has succeeded. From then on, the connection must show signs of life. */
  keepAlive(): void {
    this.#cancelDeadline();
    this.#schedulePing();
  }

  /**
   * Like {@link keepAlive}, but sends pings only while no pings arrive from the other side. One ping and its pong show
   * both sides that the connection works.
   */
  keepAlivePassively(): void {
    this.keepAlive();
    this.#socket.on('ping', () => {
      if (!this.open || this.#arePingsSuspended) return;
      this.#cancelPing();
      this.#schedulePing(Math.min(MAX_TIMER_MS, PATIENCE_INTERVALS * this.#limits.pingIntervalMs));
    });
  }

  /** Stops pinging until {@link resumePings}. The caller must watch for silence meanwhile. */
  suspendPings(): void {
    this.#arePingsSuspended = true;
    this.#cancelPing();
  }

  /**
   * Resumes pinging. The last `silentMs` are counted as silence, but at least half a ping interval is left for the
   * response.
   */
  resumePings(silentMs: number): void {
    if (!this.open || !this.#arePingsSuspended) return;
    const { pingIntervalMs, maxSilentPings } = this.#limits;
    const countedMs = Math.min(silentMs, (maxSilentPings + 0.5) * pingIntervalMs);
    this.#arePingsSuspended = false;
    this.#silentPings = Math.floor(countedMs / pingIntervalMs);
    this.#backlog = { sentBytes: this.#sentBytes, queuedBytes: this.queuedBytes };
    this.ping();
    this.#schedulePing(Math.ceil(pingIntervalMs - (countedMs % pingIntervalMs)));
  }

  /**
   * Counts arriving bytes as a sign of life. On a slow link, a single frame may take so long that the pings queued
   * behind it would time out.
   */
  noteBytes(): void {
    this.#heardAt = this.#clock.monotonicNow();
    this.#silentPings = 0;
  }

  fail(reason: TransportError): void {
    if (this.#reason === null) this.#close(reason);
    else if (!this.#isPatient) return;
    this.#isPatient = false;
    this.#cancelDeadline();
    this.#cancelDeadline = this.#clock.schedule(this.#limits.closeTimeoutMs, () => this.#socket.terminate());
  }

  /**
   * Like {@link fail}, but first sends all queued frames. It waits for them to be sent for as long as it would tolerate
   * silence.
   */
  finish(reason: TransportError): void {
    if (this.#reason !== null) return;
    this.#close(reason);
    this.#isPatient = true;
    this.#waitUntilLeft(this.queuedBytes);
  }

  #waitUntilLeft(queuedBytes: number): void {
    const { closeTimeoutMs, maxSilentPings, pingIntervalMs } = this.#limits;
    const patienceMs = Math.min(MAX_TIMER_MS, Math.max(closeTimeoutMs, maxSilentPings * pingIntervalMs));
    this.#cancelDeadline = this.#clock.schedule(patienceMs, () => {
      const leaves = this.queuedBytes < queuedBytes;
      if (leaves) this.#waitUntilLeft(this.queuedBytes);
      else this.#socket.terminate();
    });
  }

  #close(reason: TransportError): void {
    this.#reason = reason;
    this.#cancelPing();
    this.#cancelDeadline();
    this.#socket.close(closeCodeOf(reason.code), closeReason(reason.message));
  }

  #receive(data: Buffer, isBinary: boolean): void {
    this.noteBytes();
    if (this.#reason !== null) return;
    this.observer?.onReceived(data.byteLength);
    this.#throttle(data.byteLength);
    try {
      if (!isBinary) throw badFrame('expected a binary frame, got text');
      this.onFrame(this.#hasChecksums ? checkedFrame(data) : data);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      this.fail(error);
    }
  }

  /**
   * Lets the event loop run after every {@link BYTES_PER_TICK} bytes. In one tick, Node.js reads megabytes from each
   * socket, but completes only one call to the disk. Without this pause, a node would receive entries faster than it
   * can store them.
   */
  #throttle(bytes: number): void {
    this.#unthrottledBytes += bytes;
    if (this.#unthrottledBytes < BYTES_PER_TICK) return;
    this.#unthrottledBytes = 0;
    this.#socket.pause();
    this.#clock.defer(() => this.#socket.resume());
  }

  #schedulePing(delayMs = this.#limits.pingIntervalMs): void {
    this.#cancelPing = this.#clock.schedule(delayMs, () => {
      if (this.#drains()) this.#silentPings = 0;
      // Pings are counted instead of time, so that a pause of this process is not blamed on the other side.
      if (this.#silentPings >= this.#limits.maxSilentPings) {
        this.abandon();
        return;
      }
      this.#silentPings++;
      this.ping();
      this.#schedulePing();
    });
  }

  /** Sends a ping, and reports its round-trip time to the observer. */
  ping(): void {
    if (this.#socket.readyState !== OPEN) return;
    this.#pings++;
    this.#timed ??= { ping: this.#pings, since: this.#clock.monotonicNow() };
    this.#socket.ping();
  }

  #onPong(): void {
    this.#pongs = Math.min(this.#pongs + 1, this.#pings);
    if (this.#timed?.ping !== this.#pongs) return;
    this.observer?.onRoundTrip?.(this.#clock.monotonicNow() - this.#timed.since);
    this.#timed = null;
  }

  /**
   * Whether the socket has sent some of the bytes that were queued at the last ping, which shows that the other side is
   * reading.
   */
  #drains(): boolean {
    const before = this.#backlog;
    this.#backlog = { sentBytes: this.#sentBytes, queuedBytes: this.queuedBytes };
    const drained = before.queuedBytes + (this.#sentBytes - before.sentBytes) - this.queuedBytes;
    return before.queuedBytes > 0 && this.queuedBytes > 0 && drained > 0;
  }

  /**
   * Terminates a silent connection without a close handshake. A close frame would never arrive, and TCP would keep
   * retrying for minutes.
   */
  abandon(): void {
    const silentMs = this.#limits.maxSilentPings * this.#limits.pingIntervalMs;
    this.#reason ??= new TransportError('unreachable', `${this.remote} has not responded for ${silentMs} ms`);
    this.#socket.terminate();
  }

  #failed(error: Error & { code?: string }): void {
    const hostile = error.code?.startsWith('WS_ERR_') ?? false;
    this.#reason ??= hostile
      ? badFrame(`${this.remote} violated the WebSocket protocol: ${error.message}`, error)
      : new TransportError('unreachable', `${this.remote} cannot be reached: ${error.message}`, {
          cause: error,
        });
    // After a protocol fault, ws waits for the other side to close. The deadline limits that wait.
    this.#cancelDeadline();
    this.#cancelDeadline = this.#clock.schedule(this.#limits.closeTimeoutMs, () => this.#socket.terminate());
  }

  #closed(closeCode: number, said: string): TransportError {
    this.#cancelPing();
    this.#cancelDeadline();
    // RFC 6455 §5.5.1: the answer to a close frame echoes that frame.
    const isEcho =
      this.#reason !== null &&
      closeCodeOf(this.#reason.code) === closeCode &&
      closeReason(this.#reason.message) === said;
    if (!isEcho) this.#farewell = { code: errorCodeOf(closeCode), message: said };
    this.#reason ??= new TransportError(
      errorCodeOf(closeCode),
      said === ''
        ? `the connection to ${this.remote} was lost`
        : `${this.remote} closed the connection: ${said}`,
    );
    return this.#reason;
  }
}
