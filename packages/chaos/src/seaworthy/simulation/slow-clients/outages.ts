import type { Plan } from '../plan.ts';

/** The time that the cluster is allowed for recovering from a fault, in election timeouts. */
const RECOVERY_TIMEOUTS = 8;

/** The periods during which a client may be unable to reach a working cluster. No call has to succeed during them. */
export class Outages {
  readonly #spans: readonly (readonly [fromMs: number, toMs: number])[];

  constructor({ faults, slowClients, electionTimeoutMs, durationMs }: Plan) {
    const recoveryMs = RECOVERY_TIMEOUTS * electionTimeoutMs;
    this.#spans = [
      ...(slowClients?.cuts ?? []).map(({ atMs, forMs }) => [atMs, atMs + forMs] as const),
      ...faults.map((fault) => {
        // The plan does not say when any other fault ends, but all are healed at the end of the run.
        const endMs = 'forMs' in fault && fault.when === undefined ? fault.atMs + fault.forMs : durationMs;
        return [fault.atMs, endMs + recoveryMs] as const;
      }),
    ];
  }

  /** When the last outage ends. */
  get endMs(): number {
    return Math.max(0, ...this.#spans.map(([, toMs]) => toMs));
  }

  overlap(fromMs: number, toMs: number): boolean {
    return this.#spans.some((span) => span[0] <= toMs && fromMs <= span[1]);
  }
}
