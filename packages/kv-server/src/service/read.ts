import type { InTurn } from './in-turn.ts';
import type { Settle } from './service-options.ts';
import type { Visitor } from './visitor.ts';

/** A linearizable read that waits for its confirmation. */
export interface Read {
  /** A key, or the body of a query. */
  readonly key: Uint8Array;
  readonly isQuery: boolean;
  readonly settle: Settle;
  /** Lets a query wait until there is room for its answer. */
  readonly inTurn?: InTurn;
  /** Who is to get the answer; none: the program itself. */
  readonly visitor?: Visitor | undefined;
  /** The whole command. */
  readonly encoded: Uint8Array;
}
