import type { Plan } from '../../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import type { Bug } from '../planting/bug.ts';

/** A known bug of a consensus system, planted to test that the simulator finds it. */
export interface PlantedBug extends Bug {
  /** Where it happened, or what rules it out. */
  readonly precedent: string;
  /** Fixed plan fields, for bugs that need a certain fault schedule or load. */
  readonly overrides?: Partial<Plan>;
  /** Whether it shows only in plans with `features`; seeds with other plans are passed over. Default false. */
  readonly needsFeatures?: boolean;
  /** Whether it shows only in plans with a `transactionLoad`; other seeds are passed over. Default false. */
  readonly needsTransactions?: boolean;
  /** Whether it shows only in plans with `slowClients`; every seed then gets such a plan. Default false. */
  readonly needsSlowClients?: boolean;
  /** Whether its seed search uses only the default plans that have episodes; other seeds are passed over. Default false. */
  readonly needsEpisodes?: boolean;
  /** The same for the default plans that have an `accessLoad`. Default false. */
  readonly needsAccessLoad?: boolean;
  /** How many seeds are tried. Default 60, 100 with `needsAccessLoad`, 300 with `needsEpisodes`, or 480 with `needsFeatures`. */
  readonly seeds?: number;
}
