import type { Endpoint } from '../../system/endpoint.ts';
import type { ClientPorts, JsonAnswer } from '../../system/ports.ts';
import { withTimeout, type TimeLimit } from '../../system/timeouts.ts';
import { GrowingTimeout } from './growing-timeout.ts';
import { send } from './send.ts';
import { StickyConnection } from './sticky-connection.ts';

/**
 * An answer, and the connection on which it arrived. The connection stays open until {@link HedgedRequests.close} is
 * called.
 */
export interface HedgedAnswer {
  readonly endpoint: Endpoint;
  readonly answer: JsonAnswer;
  readonly connection: StickyConnection;
  readonly tookMs: number;
}

/**
 * The attempts of one GET request that the server forwards to another node. The client cannot know how far apart the
 * two nodes are. So an overdue attempt stays open while further attempts are made, and if it succeeds after all, it
 * ends those later attempts.
 */
export class HedgedRequests {
  readonly #ports: ClientPorts;
  readonly #signals: TimeLimit['signals'];
  readonly #timeout: GrowingTimeout;
  readonly #connections: StickyConnection[] = [];
  /** A successful answer that arrived between two attempts. */
  #kept: HedgedAnswer | undefined;
  /** Ends the current attempt. */
  #onSuccess: ((answer: HedgedAnswer) => void) | undefined;

  constructor(ports: ClientPorts, firstMs: number, signals: TimeLimit['signals']) {
    this.#ports = ports;
    this.#signals = signals;
    this.#timeout = new GrowingTimeout(ports.clock, firstMs);
  }

  /**
   * Resolves with the answer to this attempt, or with the success of an earlier one. Waits at most `leftMs`, and
   * rejects as {@link withTimeout} does.
   */
  async get(endpoint: Endpoint, path: string, leftMs = Infinity): Promise<HedgedAnswer> {
    const { clock } = this.#ports;
    const kept = this.#kept;
    this.#kept = undefined;
    if (kept !== undefined) return kept;
    const attempt = (): Promise<HedgedAnswer> =>
      new Promise((resolve, reject) => {
        this.#onSuccess = resolve;
        this.#send(endpoint, path).then(resolve, reject);
      });
    try {
      return await this.#timeout.run((attemptMs) => {
        const timeoutMs = Math.max(1, Math.min(attemptMs, leftMs));
        return withTimeout(endpoint, { clock, timeoutMs, signals: this.#signals }, attempt);
      });
    } finally {
      this.#onSuccess = undefined;
    }
  }

  close(): void {
    for (const connection of this.#connections.splice(0)) connection.close();
  }

  async #send(endpoint: Endpoint, path: string): Promise<HedgedAnswer> {
    const { clock } = this.#ports;
    const connection = new StickyConnection();
    this.#connections.push(connection);
    const began = clock.monotonicNow();
    const options = { timeoutMs: Infinity, signals: [connection.signal], connection };
    const answer = await send(this.#ports, endpoint, { method: 'GET', path }, options);
    const result = { endpoint, answer, connection, tookMs: clock.monotonicNow() - began };
    if (answer.status !== 200) connection.close();
    else if (this.#onSuccess === undefined) this.#kept = result;
    else this.#onSuccess(result);
    return result;
  }
}
