import { z } from 'zod';

import type { EnvironmentOptions } from '../../environment.ts';
import type { SystemUnderTest } from '../../system.ts';

export interface ComposeOptions extends Omit<EnvironmentOptions, 'system'> {
  /**
   * A compose file, or several that are merged. `nodes` names services of the file. If `nodes` is empty, all services
   * except the set-up services are nodes.
   */
  readonly compose: string | readonly string[];
  /**
   * Supplies `status`, and the names of the ports if all nodes have the same ports. The system's `command` and `setUp`
   * are not used. Default: a system without a leader.
   */
  readonly system?: SystemUnderTest | undefined;
  /** The port for clients inside the containers. Default: the first that the system, the file or the image names. */
  readonly port?: number | undefined;
  /** @internal The nodes to which `port` applies. Default: all. */
  readonly clientNodes?: readonly string[];
  /**
   * The services that may reach outside the run, whether through the network, sockets, devices or privileges. Default:
   * none.
   */
  readonly allowOutside?: readonly string[] | undefined;
  /** The services that prepare the system and then exit. All others are expected to keep running. Default: a guess. */
  readonly setUpServices?: readonly string[] | undefined;
  /** Cuts links through a helper container, even where the runner could enter the nodes' namespaces itself. */
  readonly useHelper?: boolean | undefined;
}

export const composeSchema = z.object({
  compose: z.union(
    [z.string().min(1), z.array(z.string().min(1)).min(1)],
    'expected the path of a compose file',
  ),
  nodes: z
    .array(z.string())
    .refine((nodes) => new Set(nodes).size === nodes.length, 'expected each service once'),
  port: z.int().min(1).max(65_535).optional(),
  allowOutside: z.array(z.string(), 'expected the names of services').default([]),
  setUpServices: z.array(z.string(), 'expected the names of services').optional(),
});
