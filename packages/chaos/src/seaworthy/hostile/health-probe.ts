import { get } from 'node:http';

import { pauseFor } from '../../util/pause-for.ts';
import type { Server } from './servers.ts';

const EVERY_MS = 500;
/** The default probe timeout of Kubernetes. */
const TIMEOUT_MS = 1_000;
/** After this many consecutive failures, an orchestrator restarts a server. */
export const FATAL_FAILURES = 3;

/** The results of liveness probes. */
export interface Health {
  readonly asked: number;
  readonly failed: number;
  /** The longest run of consecutive failures. */
  readonly inARow: number;
  /** What the last failure was; null if there was none. */
  readonly why: string | null;
}

/** Probes a server's liveness as an orchestrator does: periodically, each time over a new connection. */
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

  /** Returns the results since the previous call. */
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
      const isLive = failure === null;
      if (!isLive) this.#why = `${this.#server.id}: ${failure}`;
      this.#probes++;
      this.#failed += Number(!isLive);
      this.#inARow = isLive ? 0 : this.#inARow + 1;
      this.#mostInARow = Math.max(this.#mostInARow, this.#inARow);
      await pauseFor(EVERY_MS, signal);
    }
  }

  /** Null if the server is live; otherwise the failure. */
  #probe(): Promise<string | null> {
    return new Promise((resolve) => {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const request = get(`http://${this.#server.health}/livez`, { agent: false, signal }, (response) => {
        response.resume();
        const { statusCode } = response;
        response.on('close', () => resolve(statusCode === 200 ? null : `status ${statusCode}`));
      });
      request.on('error', (error) => resolve(signal.aborted ? 'no answer' : error.message));
    });
  }
}

/** Merges the results of several servers or intervals. */
export function mergeHealth(parts: readonly Health[]): Health {
  return {
    asked: parts.reduce((sum, { asked }) => sum + asked, 0),
    failed: parts.reduce((sum, { failed }) => sum + failed, 0),
    inARow: Math.max(0, ...parts.map(({ inARow }) => inARow)),
    why: parts.find(({ why }) => why !== null)?.why ?? null,
  };
}
