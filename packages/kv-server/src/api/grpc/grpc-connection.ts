import type { Socket } from 'node:net';

import type { Cancel } from '@seaworthy/core';

import type { TrackedConnection } from '../../admission/connection-limiter.ts';
import { Semaphore, type Waiter } from '../../admission/semaphore.ts';
import { callerAt, withScheme, type Caller } from '../../service/auth/caller.ts';
import { rememberLast } from '../../util/remember-last.ts';
import { STILL_STARTING, UNKNOWN_HOST } from '../shared/host-check.ts';
import { CallGate, CallQueues } from './call-gate.ts';
import type { Header } from './http2/hpack.ts';
import { encodeHeaders } from './http2/hpack.ts';
import { STREAM_SHARE_BYTES } from './http2/outbox.ts';
import type { Http2Session } from './http2/session.ts';
import type { Http2Stream, StreamListener } from './http2/stream.ts';
import { traceIn } from '@seaworthy/client/wire';
import type { GrpcApiOptions } from './grpc-api.ts';
import { IGNORE_STREAM, GrpcCall, refuse } from './grpc-call.ts';
import { UNCOUNTED_BYTES } from './message-reader.ts';
import { GrpcError, noMemoryForStream } from './status.ts';

/**
 * High-water mark: all reads wait while this many bytes are queued. Long answers are held back at a much lower mark.
 */
const FULL_BYTES = 4 * 1_048_576;
/** The high-water mark for the messages of one stream. */
const FULL_STREAM_BYTES = 1_048_576;
/** The interval at which deadlines are checked. */
const CHECK_MS = 500;
const NO_GRPC = encodeHeaders([{ name: ':status', value: '415' }]);
const NO_POST = encodeHeaders([
  { name: ':status', value: '405' },
  { name: 'allow', value: 'POST' },
]);
/** This does not match `application/grpc-web`, which is a different protocol. */
const GRPC_TYPE = /^application\/grpc(?:$|[+;])/;
/** Some clients of etcd send their whole list of endpoints as the authority, which is then no host name. */
const HOST_AND_PORT = /^[\w.-]+(?::\d+)?$/;

/** The parsed headers of a call. */
export interface CallHeaders {
  readonly path: string;
  /** The `:authority`, or empty if it names no host. */
  readonly host: string;
  /** NaN if `grpc-timeout` is malformed. */
  readonly timeoutMs: number;
  readonly needsLeader: boolean;
  /** The `grpc-encoding` of messages that have the compressed flag. */
  readonly encoding: string;
  readonly caller: Caller;
}

/** One connection of a client that speaks gRPC. */
export class GrpcConnection implements TrackedConnection {
  readonly #options: GrpcApiOptions;
  readonly #socket: Socket;
  readonly #caller: Caller;
  readonly #streams: { count: number };
  readonly #calls = new Set<GrpcCall>();
  readonly #backpressure: Semaphore;
  readonly #queues: CallQueues;
  /** Work that is postponed until its stream has fewer than `fullBytes` unsent bytes. */
  readonly #postponed = new Map<Http2Stream, { readonly fullBytes: number; readonly runs: (() => void)[] }>();
  readonly #readOnce = rememberLast((headers: readonly Header[]) => this.#read(headers));
  #session: Http2Session | null = null;
  #lastRequestAt: number | null = null;
  #cancelCheck: Cancel | null = null;
  /**
   * The caller with the most recent credentials. It is cached because a client sends the same credentials with each
   * call.
   */
  #lastCaller: Caller;

  /** `streams` counts the streaming and long-running calls of all connections. */
  constructor(options: GrpcApiOptions, socket: Socket, streams: { count: number }) {
    this.#streams = streams;
    this.#options = options;
    this.#socket = socket;
    this.#caller = callerAt(socket, 'grpc');
    this.#lastCaller = this.#caller;
    const { output } = this.#caller;
    const queuedBytes = (): number => this.#session?.outbox.queuedBytes ?? 0;
    if (output !== undefined) output.multiplexer = { queuedBytes, fullBytes: 2 * STREAM_SHARE_BYTES };
    this.#backpressure = new Semaphore(() => queuedBytes() < FULL_BYTES);
    this.#queues = new CallQueues(output, () => this.#session?.outbox.unsentBytes ?? 0);
  }

  attach(session: Http2Session): void {
    this.#session = session;
  }

  get lastRequestAt(): number | null {
    return this.#lastRequestAt;
  }

  get isWaiting(): boolean {
    return this.#calls.size > 0;
  }

  get isPaused(): boolean {
    return this.#socket.isPaused();
  }

  evict(): void {
    this.#session?.close();
  }

  begin(stream: Http2Stream, headers: readonly Header[]): StreamListener {
    const { clock, hosts, methods, service } = this.#options;
    this.#lastRequestAt = clock.monotonicNow();
    const read = this.#readOnce(headers);
    if (Buffer.isBuffer(read)) {
      stream.end(read);
      return IGNORE_STREAM;
    }
    if (hosts?.refuses(this.#socket, read.host) === true)
      return refuse(
        stream,
        hosts.isProvisional
          ? new GrpcError('unavailable', STILL_STARTING)
          : new GrpcError('permissionDenied', UNKNOWN_HOST),
      );
    if (Number.isNaN(read.timeoutMs))
      return refuse(stream, new GrpcError('internal', 'malformed grpc-timeout'));
    const method = methods.get(read.path);
    if (method === undefined) return refuse(stream, unknown(read.path));
    const meter = this.#options.meter.begin(read.path, method);
    const waitMs = service.rates?.take(this.#socket.remoteAddress ?? '', 0) ?? 0;
    if (waitMs > 0) {
      meter.end('resourceExhausted', 0);
      return refuse(stream, new GrpcError('resourceExhausted', 'etcdserver: too many requests'));
    }
    const isLongRunning = method.kind === 'stream' || method.isLongRunning;
    if (isLongRunning && !service.memoryGuard.admitsAnother('connection', this.#streams.count)) {
      meter.end('unavailable', 0);
      return refuse(stream, noMemoryForStream());
    }
    const { caller, needsLeader } = read;
    // A call keeps these headers while it is open, and their length is the client's choice.
    const keptBytes = (caller.authorization?.length ?? 0) + read.host.length + read.encoding.length;
    const release = keptBytes > UNCOUNTED_BYTES ? service.memoryGuard.reserveWatchKeys(keptBytes) : undefined;
    if (release === null) {
      meter.end('unavailable', 0);
      return refuse(stream, noMemoryForStream());
    }
    const onProgress = (): void => {
      gate?.noteAnswer();
      begun.extendDeadline();
    };
    const whenWritable =
      method.kind === 'stream'
        ? (run: Waiter) => this.#whenStreamWritable(stream, run)
        : this.#backpressure.take;
    const isCancelled = (): boolean => begun.isCancelled;
    // A call that waits for a lock must not occupy a slot in the queues.
    const gate = isLongRunning ? undefined : new CallGate(this.#queues);
    const context = { caller, needsLeader, whenWritable, gate, onProgress, isCancelled };
    const begun: GrpcCall = new GrpcCall({
      api: this.#options,
      stream,
      method,
      meter,
      headers: read,
      context,
      untilDrained: this.#untilDrained,
      onMessage: this.#onMessage,
      onOver: release === undefined ? this.#onOver : this.#releasing(release),
    });
    this.#calls.add(begun);
    if (isLongRunning) this.#streams.count++;
    this.#cancelCheck ??= clock.schedule(CHECK_MS, this.#check);
    begun.open();
    return begun;
  }

  /** Applies backpressure per stream, so that a stream that the client does not read blocks no other call. */
  #whenStreamWritable(stream: Http2Stream, run: Waiter): void {
    this.#backpressure.take((isWanted) => {
      if (isWanted && isFull(stream, FULL_STREAM_BYTES))
        this.#postpone(stream, FULL_STREAM_BYTES, () => this.#whenStreamWritable(stream, run));
      else run(isWanted);
    });
  }

  readonly #untilDrained = (stream: Http2Stream): Promise<void> | null =>
    isFull(stream, STREAM_SHARE_BYTES)
      ? new Promise((resolve) => this.#postpone(stream, STREAM_SHARE_BYTES, resolve))
      : null;

  #postpone(stream: Http2Stream, fullBytes: number, run: () => void): void {
    const postponed = this.#postponed.get(stream);
    if (postponed === undefined) this.#postponed.set(stream, { fullBytes, runs: [run] });
    else postponed.runs.push(run);
  }

  /** Called when the amount of unsent data may have dropped. */
  onWritable(): void {
    const { output, writes } = this.#queues;
    const hasWaiters = this.#backpressure.waiting + writes.waiting > 0 || output?.waitsForLink === true;
    if (hasWaiters || this.#session?.withholdsWindow === true) this.#session?.outbox.resetStalled();
    this.#backpressure.release();
    writes.release();
    output?.resume();
    for (const [stream, { fullBytes, runs }] of this.#postponed) {
      if (isFull(stream, fullBytes)) continue;
      this.#postponed.delete(stream);
      for (const run of runs) run();
    }
  }

  /** Tells the client to make its next calls elsewhere. */
  drain(): void {
    this.#session?.drain();
  }

  /** Whether the client will make no further call, and only streaming and long-running calls are still open. */
  get isDrained(): boolean {
    return this.#session?.takesRequests !== true && [...this.#calls].every((call) => call.isLongRunning);
  }

  /** Whether a finite call is open, as opposed to a watch or a wait for a lock. */
  get isWorking(): boolean {
    return [...this.#calls].some((call) => call.endsByItself);
  }

  /** Graceful shutdown: fails streaming and long-running calls, and lets the other calls finish. */
  finish(): void {
    this.#session?.close();
    for (const call of [...this.#calls]) call.stop();
  }

  closeNow(): void {
    this.#session?.closeNow();
  }

  /** Cleans up after the connection has closed. */
  close(): void {
    this.#cancelCheck?.();
    this.#backpressure.close();
    this.#queues.lists.close();
    this.#queues.writes.close();
    this.onWritable();
  }

  readonly #onMessage = (bytes: number): void =>
    this.#options.service.rates?.charge(this.#socket.remoteAddress ?? '', bytes);

  readonly #onOver = (call: GrpcCall): void => {
    if (this.#calls.delete(call) && call.isLongRunning) this.#streams.count--;
    this.#backpressure.release();
  };

  #releasing(release: Cancel): (call: GrpcCall) => void {
    return (call) => {
      release();
      this.#onOver(call);
    };
  }

  readonly #check = (): void => {
    const now = this.#options.clock.monotonicNow();
    this.#queues.checkWrites();
    for (const call of [...this.#calls]) call.check(now);
    this.#queues.lists.release();
    const blocking = new Set([...this.#calls].map((call) => call.blockingStream));
    const { output } = this.#options.service.memoryGuard;
    this.#session?.outbox.resetUnread((stream) => output.isOverLimit || blocking.has(stream));
    this.onWritable();
    const isIdle = this.#calls.size === 0 && this.#session?.outbox.holdsData !== true;
    this.#cancelCheck = isIdle ? null : this.#options.clock.schedule(CHECK_MS, this.#check);
  };

  /** Parses the headers. Returns an encoded HTTP error response if the request is not a gRPC call. */
  #read(headers: readonly Header[]): CallHeaders | Buffer {
    let [path, host, method, type, token, trace] = ['', '', '', '', '', ''];
    let [timeoutMs, needsLeader, encoding] = [Infinity, false, 'identity'];
    for (const { name, value } of headers)
      switch (name) {
        case ':path':
          path = value;
          break;
        case ':authority':
          host = HOST_AND_PORT.test(value) ? value : '';
          break;
        case ':method':
          method = value;
          break;
        case 'content-type':
          type = value;
          break;
        case 'grpc-timeout':
          timeoutMs = timeoutIn(value);
          break;
        case 'grpc-encoding':
          encoding = value;
          break;
        case 'hasleader':
          needsLeader = value === 'true';
          break;
        case 'token':
          token = `Bearer ${value}`;
          break;
        case 'authorization':
          token = withScheme(value);
          break;
        case 'traceparent':
          trace = value;
      }
    if (!GRPC_TYPE.test(type)) return NO_GRPC;
    if (method !== 'POST') return NO_POST;
    return { path, host, timeoutMs, needsLeader, encoding, caller: this.#callerOf(token, trace) };
  }

  #callerOf(authorization: string, trace: string): Caller {
    if (trace !== '')
      return { ...this.#caller, ...(authorization === '' ? {} : { authorization }), trace: traceIn(trace) };
    if (authorization === '') return this.#caller;
    // Reuse the object: the result of authentication is cached by `Caller`.
    if (this.#lastCaller.authorization !== authorization)
      this.#lastCaller = { ...this.#caller, authorization };
    return this.#lastCaller;
  }
}

function isFull({ isOver, unsentBytes }: Http2Stream, fullBytes: number): boolean {
  return !isOver && unsentBytes >= fullBytes;
}

const UNITS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 0.001,
  n: 0.000_001,
};

function timeoutIn(text: string): number {
  const [, number, unit = ''] = /^(\d{1,8})([HMSmun])$/.exec(text) ?? [];
  return Number(number) * (UNITS[unit] ?? NaN);
}

function unknown(path: string): GrpcError {
  const [, service = '', method = ''] = path.split('/');
  return new GrpcError('unimplemented', `unknown method ${method} for service ${service}`);
}
