import type { Clients } from './clients.ts';
import type { Sizes } from './sizes.ts';

/**
 * A step draws all its sizes before it sends anything. A seed therefore gives the same steps with the same sizes,
 * however fast the machine is.
 */
export type Step = (sizes: Sizes) => {
  /** The drawn sizes, for the report. */
  readonly drawn: object;
  readonly run: (clients: Clients) => Promise<unknown>;
};

/** The keys that the search stores and lists all begin with this. */
export const STORED = 'k/';
