import { get } from 'node:http';

import { pauseFor } from '../../util/pause-for.ts';
import type { Server } from './servers.ts';

const EVERY_MS = 500;
/** As orchestrators do unless told otherwise. */
const TIMEOUT_MS = 1_000;
/** After so many failures in a row, an orchestrator starts a server again. */
export const FATAL_FAILURES = 3;

/** How servers answered those who look after them. */
export interface Health {
  readonly asked: number;
  readonly failed: number;
  /** How often in a row, at most. */
  readonly inARow: number;
  /** What the last failure was; null if there was none. */
  readonly why: string | null;
}

/** Asks a server whether it lives as an orchestrator does: again and again, each time over another connection. */
export class HealthProbe {
  readonly #server: Server;
  #probes = 0;
  #failed = 0;
  #inARow = 0;
  #mostInARow = 0;
  #why: string | null = null;

  constructor(server: Server) {
    this.#server = server;
  }

  /** What was found out since it was taken last. */
  take(): Health {
    const health = { asked: this.#probes, failed: this.#failed, inARow: this.#mostInARow, why: this.#why };
    this.#probes = this.#failed = 0;
    this.#mostInARow = this.#inARow;
    this.#why = null;
    return health;
  }

  /** Resolves when the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const failure = await this.#probe();
      const incarnations = failure === null;
      if (!incarnations) this.#why = `${this.#server.id}: ${failure}`;
      this.#probes++;
      this.#failed += Number(!incarnations);
      this.#inARow = incarnations ? 0 : this.#inARow + 1;
      this.#mostInARow = Math.max(this.#mostInARow, this.#inARow);
      await pauseFor(EVERY_MS, signal);
    }
  }

  /** Null if it lives, or else what is wrong. */
  #probe(): Promise<string | null> {
    return new Promise((resolve) => {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const asked = get(`http://${this.#server.health}/livez`, { agent: false, signal }, (response) => {
        response.resume();
        const { statusCode } = response;
        response.on('close', () => resolve(statusCode === 200 ? null : `status ${statusCode}`));
      });
      asked.on('error', (error) => resolve(signal.aborted ? 'no answer' : error.message));
    });
  }
}

/** Of several servers, or several times. */
export function mergeHealth(parts: readonly Health[]): Health {
  return {
    asked: parts.reduce((sum, { asked }) => sum + asked, 0),
    failed: parts.reduce((sum, { failed }) => sum + failed, 0),
    inARow: Math.max(0, ...parts.map(({ inARow }) => inARow)),
    why: parts.find(({ why }) => why !== null)?.why ?? null,
  };
}
