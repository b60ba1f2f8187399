import { encodeCommand, type Reply, type Request } from '@seaworthy/client/wire';
import type { SeededRandom } from '@seaworthy/core/testing';

import type { StoreWorld } from '../store-world.ts';

const KEY = Buffer.from('scattered');
const MAX_SEQUENCE = 0xffff_ffff;
/** Choices for how far a new sequence number may lie above the session's `floor`. */
const SPREADS = [2, 4, 4, 9, 40, 5_000, 2 ** 31];
const WRITES_PER_ROUND = 6;
const ROUND_MS = 200;

/**
 * A wire protocol client that numbers its writes in ways that the client library never does. It leaves gaps, sends
 * numbers out of order, and reuses numbers that were already answered or acknowledged. The model behind `session-rules`
 * checks the answers.
 */
export class ScatteredSessions {
  readonly #world: StoreWorld;
  readonly #random: SeededRandom;
  #session = 0;
  #floor = 1;
  #used: number[] = [];

  constructor(world: StoreWorld, random: SeededRandom) {
    this.#world = world;
    this.#random = random;
  }

  /** Writes until the plan's time is over. */
  start(): void {
    const { scheduler, throttle, plan } = this.#world;
    if (scheduler.nowMs >= plan.durationMs) return;
    if (this.#session === 0) this.#send(encodeCommand({ op: 'open-session' }));
    else for (let count = 0; count < WRITES_PER_ROUND; count++) this.#write();
    if (this.#random.chance(0.3)) this.#writeAtExpiry();
    throttle.after(ROUND_MS * this.#random.fraction(), () => this.start());
  }

  /**
   * Opens two sessions 2 ms apart and leaves them unused. Then sends a write that is timed to fall roughly between
   * their two expiries.
   */
  #writeAtExpiry(): void {
    const { scheduler, plan } = this.#world;
    const ttlMs = plan.limits?.sessionTtlMs ?? Infinity;
    if (scheduler.nowMs + ttlMs >= plan.durationMs) return;
    const send = (afterMs: number, request: Request): void => {
      scheduler.schedule(afterMs, () => {
        const { leader } = this.#world;
        if (leader !== undefined) this.#world.senderTo(leader)(encodeCommand(request), () => undefined);
      });
    };
    for (const afterMs of [0, 2]) send(afterMs, { op: 'open-session' });
    send(ttlMs + 2, { op: 'put', key: KEY, value: KEY });
  }

  #write(): void {
    const random = this.#random;
    const isRepeated = this.#used.length > 0 && random.chance(0.4);
    const sequence = isRepeated
      ? random.pick(this.#used)
      : Math.min(MAX_SEQUENCE, this.#floor + random.below(random.pick(SPREADS)));
    this.#used = [...this.#used.slice(-12), sequence];
    if (random.chance(0.2))
      this.#floor = Math.max(this.#floor, Math.min(sequence, this.#floor + random.pick(SPREADS)));
    // The answer to a failed compare-and-set contains a value, which counts towards the session's memory.
    const request: Request = random.chance(0.7)
      ? { op: 'put', key: KEY, value: Buffer.alloc(random.pick([0, 128])) }
      : { op: 'cas', key: KEY, expected: KEY, value: KEY };
    const floor = Math.min(this.#floor, sequence);
    this.#send(encodeCommand(request, { session: this.#session, sequence, floor }));
    if (random.chance(0.01)) this.#session = 0;
  }

  #send(command: Uint8Array): void {
    const { leader, nodes } = this.#world;
    const node = this.#random.chance(0.5) ? leader : this.#random.pick(nodes);
    if (node !== undefined) this.#world.senderTo(node)(command, (reply) => this.#receive(reply));
  }

  #receive(reply: Reply | null): void {
    if (reply === null) return;
    if (!reply.ok && reply.refusal.message.startsWith('unknown or expired')) this.#session = 0;
    if (!reply.ok || reply.answer.session === 0) return;
    this.#session = reply.answer.session;
    this.#floor = 1;
    this.#used = [];
  }
}
