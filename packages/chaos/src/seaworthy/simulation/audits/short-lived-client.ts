import { createClient, isSeaworthyError, type CallOptions, type Client } from '@seaworthy/client';
import { encodeCommand, type Limits } from '@seaworthy/client/wire';
import { SeededRandom } from '@seaworthy/core/testing';
import { getEventListeners } from 'node:events';

import { EventLoop } from '../../../simulator/engine/world/event-loop.ts';
import { ComputerClock, ProcessClock } from '../../../simulator/engine/world/node-clock.ts';
import type { StoreWorld } from '../store-world.ts';
import { assertAudit } from './properties.ts';
import { WireCheck } from './wire-check.ts';

const KEY_BYTES = 24;
const VALUE_BYTES = 40;
/**
 * The frame size of a put with the longest allowed key and value. The frame holds a type byte, an item header and the
 * command.
 */
const FRAME_BYTES =
  1 +
  8 +
  encodeCommand({ op: 'put', key: new Uint8Array(KEY_BYTES), value: new Uint8Array(VALUE_BYTES) }).length;
const SIZE_ERRORS: ReadonlySet<string> = new Set(['key_too_long', 'value_too_large', 'frame_too_large']);
const MAX_BACKOFF_MS = 40;
/**
 * The longest time that a client with an open call may stay idle. It may have to back off for a call, then for a
 * connection, and then for a session.
 */
const MAX_IDLE_MS = 5 * MAX_BACKOFF_MS;
/** Deadlines are rounded up, so that calls share timers. */
const DEADLINE_SLACK_MS = 50;
const POLL_MS = 50;

/**
 * For each write, identified by its unique key, whether the caller was told that it took effect. Null if the outcome is
 * unknown.
 */
export type WriteOutcomes = Map<string, boolean | null>;

/**
 * A library client that makes a few calls at and beyond small limits, and is then closed. It makes so few calls that,
 * if it forgets one, the activity of other calls cannot hide the mistake.
 */
export class ShortLivedClient {
  readonly #world: StoreWorld;
  readonly #random: SeededRandom;
  readonly #name: string;
  readonly #writes: WriteOutcomes;
  readonly #loop: EventLoop;
  readonly #clock: ProcessClock;
  readonly #wire: WireCheck;
  readonly #client: Client;
  readonly #cancellation = new AbortController();
  /** The deadlines of the open calls. */
  readonly #open = new Set<{ readonly atMs: number }>();
  #rounds: number;
  #keys = 0;

  constructor(world: StoreWorld, number: number, random: SeededRandom, writes: WriteOutcomes) {
    this.#world = world;
    this.#random = random;
    this.#name = `short-lived ${number}`;
    this.#writes = writes;
    this.#rounds = 1 + random.below(4);
    this.#loop = new EventLoop(world.scheduler);
    this.#clock = new ProcessClock(new ComputerClock(world.scheduler, 0), this.#loop);
    const limits: Limits = {
      keyBytes: KEY_BYTES,
      valueBytes: VALUE_BYTES,
      frameBytes: FRAME_BYTES,
      inFlight: random.pick([1, 2, 100]),
    };
    this.#wire = new WireCheck(world, limits);
    this.#client = createClient({
      endpoints: world.nodes.map(({ host }) => `http://${host}:1`),
      attemptTimeoutMs: random.pick([300, 1_000]),
      backoff: { initialMs: 10, maxMs: MAX_BACKOFF_MS },
      session: random.chance(0.85),
      discover: false,
      clock: this.#clock,
      random: new SeededRandom(random.uint32()),
      connectSocket: (url, handlers) =>
        this.#wire.connect(handlers, (checked) => world.connect(number, this.#loop, url, checked).socket),
      fetchJson: () => Promise.reject(new Error('there is no HTTP here')),
    });
  }

  /** Calls `onEnd` when the client is closed and checked. */
  start(onEnd: () => void): void {
    const { scheduler } = this.#world;
    const closesAtMs = scheduler.nowMs + this.#random.pick([3, 150, 600, 4_000, 4_000, 4_000]);
    if (this.#random.chance(0.15))
      scheduler.schedule(this.#random.below(120), () =>
        this.#loop.dispatch('operator', () => this.#wire.replaceCluster()),
      );
    const poll = (): void => {
      this.#world.check(() => this.#assertActive());
      if (scheduler.nowMs >= closesAtMs || (this.#rounds === 0 && this.#open.size === 0))
        return this.#close(onEnd);
      if (this.#open.size === 0) this.#beginRound();
      scheduler.schedule(Math.min(POLL_MS, closesAtMs - scheduler.nowMs), poll);
    };
    poll();
  }

  #beginRound(): void {
    this.#rounds--;
    this.#loop.enter();
    this.#wire.noteActivity();
    for (let count = this.#random.pick([1, 1, 2, 5]); count > 0; count--) this.#chooseCall();
  }

  #chooseCall(): void {
    const client = this.#client;
    const key = `${this.#name}/${this.#keys++}`;
    const [longKey, value] = [key.padEnd(KEY_BYTES), 'v'.repeat(VALUE_BYTES)];
    this.#random.pick<() => void>([
      () => this.#call((options) => client.ready(options)),
      () => this.#call((options) => client.get(longKey, options)),
      () => this.#call((options) => client.append(key, 'v', options), key),
      () => this.#call((options) => client.append(key, 'v', options), key),
      () => this.#call((options) => client.append(key, 'v', options), key),
      () => this.#call((options) => client.put(longKey, value, options), longKey),
      () => this.#call((options) => client.put(`${longKey} `, 'v', options), `${longKey} `, 'key_too_long'),
      () => this.#call((options) => client.put(key, `${value}v`, options), key, 'value_too_large'),
      () => this.#call((options) => client.cas(key, `${value}v`, 'v', options), key, 'value_too_large'),
      () => this.#call((options) => client.cas(longKey, value, value, options), longKey, 'frame_too_large'),
    ])();
  }

  /** `key` is the key that the call writes. `refusal` is the error that the call must get because of its size. */
  #call(make: (options: CallOptions) => Promise<unknown>, key?: string, refusal?: string): void {
    const timeoutMs = this.#random.pick([60, 400, 3_000, 3_000, 3_000]);
    const deadline = { atMs: this.#world.scheduler.nowMs + timeoutMs };
    this.#open.add(deadline);
    const end = (code: string, happened: boolean | null): void => {
      this.#open.delete(deadline);
      this.#world.note(`${this.#name} ${key ?? 'read'}: ${code}`);
      if (key !== undefined) this.#writes.set(key, happened);
      this.#world.check(() =>
        assertAudit(
          SIZE_ERRORS.has(code) ? code === refusal : refusal === undefined || happened === false,
          'client-limits',
          () => `a call of ${this.#name} ends with ${code}, and its size calls for ${refusal ?? 'no error'}`,
        ),
      );
    };
    make({ timeoutMs, signal: this.#cancellation.signal }).then(
      () => end('success', true),
      (error: unknown) => {
        if (isSeaworthyError(error)) end(error.code, error.outcome === 'none' ? false : null);
        else this.#world.violate('crash', `a call of ${this.#name} fails with ${String(error)}`);
      },
    );
  }

  #assertActive(): void {
    const { idleMs, connections, waiting } = this.#wire;
    for (const { atMs } of this.#open) {
      const lateMs = this.#world.scheduler.nowMs - atMs;
      assertAudit(
        idleMs <= MAX_IDLE_MS && lateMs <= DEADLINE_SLACK_MS,
        'client-active',
        () => `${this.#name} has a call that is due in ${-lateMs} ms, and has been idle for ${idleMs} ms`,
      );
    }
    assertAudit(
      connections - waiting <= 1,
      'nothing-left',
      () => `${this.#name} keeps ${connections} connections`,
    );
  }

  #close(onEnd: () => void): void {
    this.#loop.enter();
    void this.#client.close();
    const assertNothingLeft = (): void => {
      const left = Object.entries({
        calls: this.#open.size,
        connections: this.#wire.connections,
        timers: this.#clock.timers,
        listeners: getEventListeners(this.#cancellation.signal, 'abort').length,
      }).filter(([, count]) => count > 0);
      assertAudit(
        left.length === 0,
        'nothing-left',
        () => `${this.#name} is closed, and has ${left.join('; ')}`,
      );
    };
    this.#world.scheduler.schedule(1, () => {
      this.#world.check(assertNothingLeft);
      onEnd();
    });
  }
}
