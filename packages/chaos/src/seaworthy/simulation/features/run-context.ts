import type { Counts } from '../../../simulator/engine/exercised.ts';
import type { Exercised, Plan } from '../plan.ts';

/** What clients and the operator need from a run, whether it is simulated or uses real processes. */
export interface RunContext {
  readonly plan: Pick<Plan, 'durationMs' | 'electionTimeoutMs' | 'keys'>;
  readonly exercised: Counts<Exercised>;
  /** Writes a line of the trace. */
  note(line: string): void;
  violate(property: string, message: string): void;
}
