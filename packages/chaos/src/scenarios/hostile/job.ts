import type { ServerPorts } from './kind.ts';
import type { KindName } from './kinds/index.ts';
import type { TallyCounts } from './tally.ts';

/** What a process of careless clients is told to do. */
export interface HostileJob {
  readonly kind: KindName;
  readonly leader: ServerPorts;
  readonly followers: readonly ServerPorts[];
  readonly seed: number;
  readonly forMs: number;
}

/** What came of it. */
export type HostileAnswer =
  | (TallyCounts & {
      /** The processor time that the clients took. */
      readonly cpuMs: number;
    })
  /** The clients themselves failed, which is a mistake in them. */
  | { readonly error: string };
