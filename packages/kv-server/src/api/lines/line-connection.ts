import type { Socket } from 'node:net';

import { type Answer, commandBytes, encodeCommand, NO_SESSION } from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';

import { SLOW_READER_MS } from '../../admission/output-account.ts';
import type { TickBudget } from '../../admission/tick-budget.ts';
import type { Semaphore } from '../../admission/semaphore.ts';
import { callerAt, type Caller } from '../../service/auth/caller.ts';
import type { KvService } from '../../service/kv-service.ts';
import { tooFast } from '../../service/refusals.ts';
import type { RequestContext } from '../../service/request-context.ts';
import type { WatchCursor } from '../../service/watch/history-holds.ts';
import { ApiError, apiErrorOf } from '../shared/api-error.ts';
import { encodeCommandInSteps, LARGE_VALUE_BYTES } from '../shared/encode-in-steps.ts';
import { MAX_VALUES, readDocument } from '../shared/json-document.ts';
import { chunksOf, textOf, type JsonText } from '../shared/json-text.ts';
import { parsedBytesOf } from '../shared/json-weight.ts';
import { byRevision, changesText, type Form, type Members } from '../shared/outcome-text.ts';
import type { Execute } from '../shared/store-calls.ts';
import { admitWatch, type FeedPage, type WatchFeed } from '../shared/watch-feed.ts';
import { abortable } from '../shared/work.ts';
import { HeldAnswer } from './held-answer.ts';
import { operationOf, type Kind, type LineClient } from './line-operations.ts';
import { LineSplitter } from './line-splitter.ts';

/** Maximum number of pipelined requests executed as one batch. */
const MAX_BATCH = 256;
/** A connection with at most this many requests in flight is a light client, and is served ahead of heavy clients. */
const LIGHT_CLIENT_REQUESTS = 32;
/** A longer line is not batched. It is processed in steps, so later requests in the same batch could overtake it. */
const SMALL_BYTES = 16_384;
const MAX_ID_CHARACTERS = 64;
/**
 * The time that a client gets to read the last response before the connection is closed. Its input is discarded
 * meanwhile (a lingering close).
 */
const LINGER_MS = 1_000;
const OPENING_BRACE = 0x7b;
const STOPPING = new ApiError('shutting_down', 'this server is stopping');

export interface LineConnectionOptions {
  readonly socket: Socket;
  readonly service: KvService;
  readonly clock: Clock;
  /** The per-tick line budget shared by all connections. */
  readonly budget: TickBudget;
  readonly watchers: Semaphore;
  /** Called with an error that no client caused. */
  readonly onInternal: (error: unknown) => void;
}

interface LineRequest {
  /** The client's request id, echoed in the response. */
  readonly id: unknown;
  readonly kind: Kind;
  readonly run: (client: LineClient) => Promise<Members>;
}

interface Watch {
  readonly feed: WatchFeed;
  readonly write: (page: FeedPage) => JsonText;
  readonly leave: () => void;
}

/** One connection of the line protocol. Each line is a request; responses are sent in request order. */
export class LineConnection {
  readonly #execute: Execute = (operation, cursor) => {
    // Small commands are submitted synchronously, which preserves their order.
    if (commandBytes(operation) <= LARGE_VALUE_BYTES) return this.#send(encodeCommand(operation), cursor);
    return encodeCommandInSteps(operation, NO_SESSION, this.#throttle).then((encoded) =>
      this.#send(encoded, cursor),
    );
  };
  readonly #throttle = (bytes: number): Promise<void> => this.#options.service.memory.throttle(bytes);
  readonly #options: LineConnectionOptions;
  readonly #closed = new AbortController();
  readonly #splitter: LineSplitter;
  /** Replaced when the client logs in, or when `isLightClient` changes. */
  #context: Omit<RequestContext, 'caller'> & { readonly caller: Caller };
  readonly #watches = new Map<number, Watch>();
  /** Watches that begin when their requests are answered. */
  #beginning: (() => void)[] = [];
  #lastWatch = 0;
  #written: Promise<void> = Promise.resolve();
  #waiting = 0;
  #lastRequestAt: number | null = null;
  #isClosing = false;
  #hasEnded = false;
  #isStopping = false;

  constructor(options: LineConnectionOptions) {
    this.#options = options;
    const { socket, service } = options;
    const isCancelled = (): boolean => socket.destroyed;
    this.#context = {
      caller: callerAt(socket, 'lines'),
      forwardWrites: true,
      isLightClient: true,
      isOrdered: true,
      ordersReads: true,
      isCancelled,
    };
    const { output } = this.#context.caller;
    if (output !== undefined) output.maxUnreadMs = SLOW_READER_MS;
    this.#splitter = new LineSplitter(service.limits.frameBytes, service.memory, () =>
      this.#fail(new ApiError('busy', 'the line arrived too slowly while other requests waited for memory')),
    );
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#closed.abort();
      for (const watch of [...this.#watches.keys()]) this.#unwatch(watch);
    });
  }

  get lastRequestAt(): number | null {
    return this.#lastRequestAt;
  }

  get isWaiting(): boolean {
    return this.#waiting > 0 || this.#watches.size > 0;
  }

  /** Whether a request that arrived at or before `time` is still being answered. */
  isWorkingSince(time: number): boolean {
    return this.#waiting > 0 && (this.#lastRequestAt ?? Infinity) <= time;
  }

  get isPaused(): boolean {
    return false;
  }

  /** Serves requests until the client closes the connection or sends a line that is not a request. */
  async serve(): Promise<void> {
    const { socket, onInternal } = this.#options;
    try {
      // A client that has half-closed the connection may still wait for responses.
      for await (const piece of socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>)
        await this.#take(this.#splitter.push(piece));
      await this.#take([this.#splitter.rest()]);
      this.#isClosing = true;
      this.#endIfDone();
    } catch (error) {
      if (error instanceof ApiError) return this.#fail(error);
      // A disconnect is not an internal error.
      if (!socket.destroyed) onInternal(error);
      socket.destroy();
    } finally {
      this.#splitter.free();
    }
  }

  /** Sends the error and closes the connection. This is used for a connection over the limit. */
  refuse(error: ApiError): void {
    this.#fail(error);
  }

  /** Closes this idle connection to free its slot. */
  evict(): void {
    this.#end();
  }

  /**
   * Ends the connection once its requests are answered. The client may send another request just as the connection
   * closes. A final line tells the client that this request had no effect.
   */
  close(): void {
    this.#isStopping = !this.#isClosing;
    this.#isClosing = true;
    this.#endIfDone();
  }

  #clientOf(held: HeldAnswer): LineClient {
    return {
      execute: held.execute,
      throttle: this.#throttle,
      watch: (feed, form, withPrevious) => this.#watch(feed, form, withPrevious, held),
      login: (authorization) => {
        this.#context = { ...this.#context, caller: { ...this.#context.caller, authorization } };
      },
      unwatch: (watch) => this.#unwatch(watch),
    };
  }

  async #watch(
    feed: WatchFeed,
    form: Form,
    withPrevious: boolean,
    held: HeldAnswer,
  ): Promise<{ readonly watch: number; readonly since: number }> {
    const leave = admitWatch(this.#options.watchers, this.#options.service, feed);
    const first = await feed.begin().catch((error: unknown) => {
      leave();
      throw error;
    });
    held.isOfWatch = true;
    const watch = ++this.#lastWatch;
    const write = ({ changes }: FeedPage): JsonText => linesOf(watch, changes, form, withPrevious);
    this.#watches.set(watch, { feed, write, leave });
    // If the socket closed while the watch was starting, the `close` handler has missed this watch.
    if (this.#options.socket.destroyed) this.#unwatch(watch);
    this.#beginning.push(() => void this.#follow(watch, first).finally(() => held.release()));
    return { watch, since: first.since };
  }

  #unwatch(watch: number): boolean {
    const known = this.#watches.get(watch);
    known?.leave();
    return this.#watches.delete(watch);
  }

  /**
   * Streams changes until the watch ends. The next page is read only after the previous one is written
   * (backpressure).
   */
  async #follow(watch: number, first: FeedPage): Promise<void> {
    const known = this.#watches.get(watch);
    try {
      for (let page = first; known !== undefined && this.#watches.has(watch); page = await known.feed.read())
        if (!page.isEmpty) await this.#write(known.write(page));
    } catch (error) {
      if (this.#watches.has(watch)) await this.#write(lineOf({ watch, ...this.#explain(error) }));
    }
    this.#unwatch(watch);
    this.#endIfDone();
  }

  async #take(lines: readonly Uint8Array[]): Promise<void> {
    const { clock, budget } = this.#options;
    let together: LineRequest[] = [];
    try {
      for (const line of lines) {
        if (isBlank(line)) continue;
        this.#lastRequestAt = clock.monotonicNow();
        if (!budget.passes(1)) await new Promise<void>((resolve) => budget.later(1, resolve));
        const parsedBytes = parsedBytesOf(line, MAX_VALUES);
        // Other clients may be waiting for that memory, so it must not be held while earlier answers are written.
        if (parsedBytes > 0) await this.#answer(together.splice(0));
        const request = await (parsedBytes > 0 ? this.#readInTurn(line, parsedBytes) : this.#read(line));
        if (!mayJoin(together, request)) {
          await this.#answer(together);
          together = [];
        }
        together.push(request);
      }
    } finally {
      await this.#answer(together);
    }
  }

  /** Parses a request once there is memory for its parsed form, which stays taken until the request has run. */
  async #readInTurn(line: Uint8Array, parsedBytes: number): Promise<LineRequest> {
    const { parsed } = this.#options.service.memory;
    const release = (): void => parsed.release(parsedBytes);
    await parsed.acquire(parsedBytes);
    const { id, run } = await this.#read(line).catch((error: unknown) => {
      release();
      throw error;
    });
    return { id, kind: 'alone', run: (client) => run(client).finally(release) };
  }

  /**
   * Parses a request. An invalid request gets an error response. If the line is not a JSON object at all, this throws,
   * which closes the connection.
   */
  async #read(line: Uint8Array): Promise<LineRequest> {
    // Prevents a cross-protocol attack: a web page can make a browser send HTTP to this port, with commands
    // in the body.
    if (line.find((byte) => !isSpace(byte)) !== OPENING_BRACE)
      throw new ApiError('invalid_request', 'expected a JSON object in each line');
    let id: unknown;
    try {
      const isSmall = line.length <= SMALL_BYTES;
      const document = await readDocument(line, this.#throttle);
      const { op, id: given, ...members } = document.root as Record<string, unknown>;
      id = idOf(given);
      this.#limitRate(line.length);
      const operation = operationOf(op);
      const run = operation.prepare(String(op), members, document);
      return { id, kind: isSmall ? operation.kind : 'alone', run };
    } catch (error) {
      const fail = async (): Promise<never> => {
        throw error;
      };
      return { id, kind: 'read', run: fail };
    }
  }

  #limitRate(bytes: number): void {
    const { service, socket } = this.#options;
    const waitMs = service.rates?.take(socket.remoteAddress ?? '', bytes) ?? 0;
    if (waitMs === 0) return;
    const { code, message, retryAfterMs } = service.refused(tooFast(waitMs));
    throw new ApiError(code, message, { details: { retryAfterMs } });
  }

  async #answer(together: readonly LineRequest[]): Promise<void> {
    if (together.length === 0) return;
    this.#waiting += together.length;
    const answers: { readonly text: Promise<JsonText>; readonly held: HeldAnswer }[] = [];
    this.#options.service.together(() => {
      for (const { id, run } of together) {
        const held = new HeldAnswer(this.#execute, this.#context.caller.output);
        const text = run(this.#clientOf(held)).then(
          (members) => lineOf({ id, ...members }),
          (error: unknown) => lineOf({ id, ...this.#explain(error) }),
        );
        answers.push({ text, held });
      }
    });
    let texts: JsonText[] = [];
    for (const answer of answers) {
      texts.push(await answer.text);
      // A long answer is written at once, because later answers may be waiting for the memory that it holds.
      if (!answer.held.isLong && answer !== answers.at(-1)) continue;
      await this.#write(inOrder(texts));
      if (!answer.held.isOfWatch) answer.held.release();
      texts = [];
    }
    this.#waiting -= together.length;
    for (const begin of this.#beginning.splice(0)) begin();
    this.#endIfDone();
  }

  #send(encoded: Uint8Array, cursor?: WatchCursor): Promise<Answer> {
    const isLightClient = this.#waiting <= LIGHT_CLIENT_REQUESTS;
    if (isLightClient !== this.#context.isLightClient) this.#context = { ...this.#context, isLightClient };
    return new Promise((resolve, reject) => {
      this.#options.service.execute(
        encoded,
        (reply) => (reply.ok ? resolve(reply.answer) : reject(apiErrorOf(reply.refusal))),
        cursor === undefined ? this.#context : { ...this.#context, cursor },
      );
    });
  }

  #explain(error: unknown): Members {
    if (error instanceof ApiError) return error.body;
    this.#options.onInternal(error);
    return new ApiError('internal', 'internal server error; see the log of the server').body;
  }

  /** Queues lines behind earlier output and writes them with backpressure. Never rejects. */
  #write(text: Iterable<string>): Promise<void> {
    const { socket, onInternal } = this.#options;
    this.#written = this.#written
      .then(async () => {
        for await (const chunk of chunksOf(text, abortable(this.#throttle, this.#closed.signal))) {
          if (!socket.writable) return;
          if (!socket.write(chunk)) await this.#drained();
        }
      })
      .catch((error: unknown) => {
        // A partial line may have been sent, so the connection is unusable.
        onInternal(error);
        socket.destroy();
      });
    return this.#written;
  }

  #drained(): Promise<void> {
    const { socket } = this.#options;
    return new Promise((resolve) => {
      const done = (): void => {
        socket.off('drain', done).off('close', done);
        resolve();
      };
      socket.on('drain', done).on('close', done);
    });
  }

  #fail(error: ApiError): void {
    void this.#write(lineOf(error.body)).then(() => this.#end());
  }

  #endIfDone(): void {
    if (!this.#isClosing || this.isWaiting) return;
    const { socket } = this.#options;
    if (this.#isStopping && socket.writable) socket.write([...lineOf(STOPPING.body)].join(''));
    this.#end();
  }

  #end(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    const { socket, clock } = this.#options;
    socket.end();
    // Closing with unread input resets the connection, which may discard the last response.
    socket.on('data', () => undefined).resume();
    const cancel = clock.schedule(LINGER_MS, () => socket.destroy());
    socket.once('close', cancel);
  }
}

/**
 * Whether a request can join a batch and still take effect after the earlier requests in that batch. A read cannot join
 * a batch of writes, because a follower might answer the read before the writes are applied.
 */
function mayJoin(together: readonly LineRequest[], { kind }: LineRequest): boolean {
  const [first] = together;
  if (first === undefined) return true;
  return together.length < MAX_BATCH && first.kind === kind && kind !== 'alone';
}

function idOf(given: unknown): unknown {
  const isShort = typeof given === 'string' && given.length <= MAX_ID_CHARACTERS;
  if (given === undefined || isShort || Number.isSafeInteger(given)) return given;
  const message = `id: expected a whole number, or a string of at most ${MAX_ID_CHARACTERS} characters`;
  throw new ApiError('invalid_request', message);
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || byte === 0x09 || byte === 0x0d;
}

function isBlank(line: Uint8Array): boolean {
  return line.every(isSpace);
}

function* lineOf(members: Members): JsonText {
  yield* textOf(members);
  yield '\n';
}

function* inOrder(texts: readonly JsonText[]): JsonText {
  for (const text of texts) yield* text;
}

function* linesOf(watch: number, changes: FeedPage['changes'], form: Form, withPrevious: boolean): JsonText {
  for (const { revision, changes: together } of byRevision(changes))
    yield* lineOf({ watch, revision, changes: changesText(together, form, withPrevious) });
}
