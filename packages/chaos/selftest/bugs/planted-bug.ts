import type { Plan } from '../../src/sim/plan.ts';
import type { Bug } from '../planting/bug.ts';

/** A bug that others had, for the simulator to hunt. */
export interface PlantedBug extends Bug {
  /** Where it happened, or what rules it out. */
  readonly precedent: string;
  /** What of the plans of its seeds is given, for bugs that need a certain kind of weather. */
  readonly overrides?: Partial<Plan>;
  /** Whether it shows only in plans with `features`; seeds with other plans are passed over. Default false. */
  readonly needsFeatures?: boolean;
  /** How many seeds are tried. Default 60, or 480 with `needsFeatures`. */
  readonly seeds?: number;
}
