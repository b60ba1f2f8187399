import { SeaworthyError } from '../../errors.ts';
import type { Endpoint } from '../../system/endpoint.ts';

/** The decisions that differ between the callers of {@link failover}. Each hook may throw to give up. */
export interface FailoverPolicy<Result> {
  /** The endpoints of the next round, in the order in which to try them. */
  readonly endpoints: () => readonly Endpoint[];
  /** Tries one endpoint. Returning undefined or throwing a {@link SeaworthyError} moves on to the next. */
  readonly attempt: (endpoint: Endpoint) => Promise<Result | undefined>;
  readonly onFailure: (error: SeaworthyError, endpoint: Endpoint) => void;
  /** Called after a round that gave no result, with the errors of that round. This is where to back off. */
  readonly afterRound?: (failures: readonly SeaworthyError[]) => Promise<void>;
}

/** Round-robin failover: tries the endpoints in rounds, so that one dead server does not fail an admin call. */
export async function failover<Result>(policy: FailoverPolicy<Result>): Promise<Result> {
  for (;;) {
    const failures: SeaworthyError[] = [];
    for (const endpoint of policy.endpoints()) {
      try {
        const result = await policy.attempt(endpoint);
        if (result !== undefined) return result;
      } catch (error) {
        if (!(error instanceof SeaworthyError)) throw error;
        policy.onFailure(error, endpoint);
        failures.push(error);
      }
    }
    await policy.afterRound?.(failures);
  }
}
