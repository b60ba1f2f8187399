import type { Scheduler } from './scheduler.ts';

/** The payload of one TCP segment. */
const MIN_CHUNK_BYTES = 1_460;
/**
 * On a fast link, several segments are sent as one chunk that takes this long to transmit. That saves simulation steps.
 */
const CHUNK_MS = 20;

export interface ClientLinkOptions {
  /** The bandwidth in each direction. */
  readonly bitsPerSecond: number;
  readonly roundTripMs: number;
  /** The periods during which the link sends nothing. Its connections stay open. */
  readonly cuts: readonly { readonly atMs: number; readonly forMs: number }[];
}

/** Either bytes, or a connection event, such as the end of the stream, that is delivered in order with the bytes. */
export type Transmission = Buffer | (() => void);

/** One direction of one connection. */
export interface Flow {
  readonly deliver: (transmission: Transmission) => void;
  /** Whether either end has aborted the connection. Its unsent bytes are then dropped. */
  readonly isReset: () => boolean;
}

/** The link between one client and all nodes. */
export class ClientLink {
  readonly roundTripMs: number;
  readonly up: Bottleneck;
  readonly down: Bottleneck;

  constructor(scheduler: Scheduler, options: ClientLinkOptions) {
    this.roundTripMs = options.roundTripMs;
    this.up = new Bottleneck(scheduler, options);
    this.down = new Bottleneck(scheduler, options);
  }

  /** Calls `onConnected` after the round trip that TCP needs before its first byte. */
  handshake(onConnected: () => void): void {
    const flow: Flow = { deliver: (event) => (event as () => void)(), isReset: () => false };
    this.up.send(flow, () => this.down.send(flow, onConnected));
  }
}

/** One direction of a link. Its flows take turns, and so share the bandwidth equally. */
class Bottleneck {
  readonly #scheduler: Scheduler;
  readonly #options: ClientLinkOptions;
  /** The flows that have something to send, in the order of their turns. */
  readonly #queues = new Map<Flow, Transmission[]>();
  #isBusy = false;

  constructor(scheduler: Scheduler, options: ClientLinkOptions) {
    this.#scheduler = scheduler;
    this.#options = options;
  }

  send(flow: Flow, transmission: Transmission): void {
    const queue = this.#queues.get(flow) ?? [];
    queue.push(transmission);
    this.#queues.set(flow, queue);
    if (!this.#isBusy) this.#sendNext();
  }

  #sendNext(): void {
    const scheduler = this.#scheduler;
    const { nowMs } = scheduler;
    const { bitsPerSecond, roundTripMs, cuts } = this.#options;
    const [turn] = this.#queues;
    this.#isBusy = turn !== undefined;
    if (turn === undefined) return;
    const cut = cuts.find(({ atMs, forMs }) => atMs <= nowMs && nowMs < atMs + forMs);
    if (cut !== undefined) {
      scheduler.schedule(cut.atMs + cut.forMs - nowMs, () => this.#sendNext());
      return;
    }
    const [flow, queue] = turn;
    const bytesPerMs = bitsPerSecond / 8_000;
    if (flow.isReset()) while (Buffer.isBuffer(queue[0])) queue.shift();
    const next = takeChunk(queue, Math.max(MIN_CHUNK_BYTES, Math.floor(CHUNK_MS * bytesPerMs)));
    this.#queues.delete(flow);
    if (queue.length > 0) this.#queues.set(flow, queue);
    scheduler.schedule(typeof next === 'function' ? 0 : next.length / bytesPerMs, () => {
      if (typeof next === 'function' || next.length > 0)
        scheduler.schedule(roundTripMs / 2, () => flow.deliver(next));
      this.#sendNext();
    });
  }
}

/** Takes the next event, or the next bytes. As in TCP, a chunk ignores the boundaries between writes. */
function takeChunk(queue: Transmission[], maxBytes: number): Transmission {
  if (typeof queue[0] === 'function') return queue.shift() as Transmission;
  const parts: Buffer[] = [];
  for (let room = maxBytes; room > 0 && Buffer.isBuffer(queue[0]);) {
    const bytes: Buffer = queue[0];
    parts.push(bytes.subarray(0, room));
    if (bytes.length > room) queue[0] = bytes.subarray(room);
    else queue.shift();
    room -= bytes.length;
  }
  return Buffer.concat(parts);
}
