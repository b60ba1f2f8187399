import type { ServerPorts } from './kind.ts';
import type { KindName } from './kinds/index.ts';
import type { TallyCounts } from './tally.ts';

/** The job of a worker process that runs misbehaving clients. */
export interface HostileJob {
  readonly kind: KindName;
  readonly leader: ServerPorts;
  readonly followers: readonly ServerPorts[];
  readonly seed: number;
  readonly forMs: number;
}

/** The worker's result. */
export type HostileAnswer =
  | (TallyCounts & {
      /** The processor time that the clients took. */
      readonly cpuMs: number;
    })
  /** The clients threw, which is a bug in them and not in the server. */
  | { readonly error: string };
