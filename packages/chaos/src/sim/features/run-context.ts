import type { Plan } from '../plan.ts';
import type { Counts } from '../tally.ts';

/** What clients and the operator need of a run, be it simulated or on real processes. */
export interface RunContext {
  readonly plan: Pick<Plan, 'durationMs' | 'electionTimeoutMs' | 'keys'>;
  readonly exercised: Counts;
  /** Writes a line of the trace. */
  note(line: string): void;
  violate(property: string, message: string): void;
}
