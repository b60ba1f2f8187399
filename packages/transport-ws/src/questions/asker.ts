import type { Clock } from '@seaworthy/core';

import type { Connection } from '../connection/connection.ts';
import type { Dialler } from '../connection/dialler.ts';
import { concerning, TransportError } from '../errors.ts';
import { MAX_TIMER_MS, type TransportLimits } from '../limits.ts';
import { askOn, questionFrame } from './asking.ts';

/** Sends questions to nodes that are known only by their address. Each question has a connection of its own. */
export class Asker {
  readonly #dialler: Dialler;
  readonly #clock: Clock;
  readonly #limits: TransportLimits;
  readonly #open = new Set<Connection>();

  constructor(dialler: Dialler, clock: Clock, limits: TransportLimits) {
    this.#dialler = dialler;
    this.#clock = clock;
    this.#limits = limits;
  }

  /** `address` must already be validated. */
  async ask(address: string, question: unknown, timeoutMs: number): Promise<unknown> {
    const frame = questionFrame(question, this.#limits);
    const connection = this.#dialler.connectToAsk(address);
    this.#open.add(connection);
    void connection.ended.then(() => this.#open.delete(connection));
    const cancel = this.#clock.schedule(Math.min(timeoutMs, MAX_TIMER_MS), () =>
      connection.fail(new TransportError('timeout', `${address} did not respond in ${timeoutMs} ms`)),
    );
    try {
      const { from } = await this.#dialler.introduce(connection, null, 'question');
      try {
        return await askOn(connection, address, frame, this.#limits);
      } catch (error) {
        throw error instanceof TransportError ? concerning(from, error) : error;
      }
    } finally {
      cancel();
    }
  }

  async close(reason: TransportError): Promise<void> {
    const open = [...this.#open];
    for (const connection of open) connection.fail(reason);
    await Promise.all(open.map(({ ended }) => ended));
  }
}
