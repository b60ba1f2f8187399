import type { NodeHost } from '../shell.ts';
import type { SystemUser } from '../system-user.ts';
import type { NodeCommand } from '../system.ts';

/** A local node, as a {@link NodeHook} sees it. */
export interface HookedNode {
  readonly host: NodeHost;
  readonly dataDir: string;
  /** A folder of the run that all nodes can read, and that is removed with it. */
  readonly scratch: string;
  /** Set if the node runs as another user than the runner. */
  readonly user: SystemUser | undefined;
  /** The system's own command for it. */
  command(): NodeCommand;
}

/** What a facility adds to local nodes, such as a filesystem or a cgroup. */
export interface NodeHook {
  /** Once per node name, before its set-up. `dataDir` exists and is empty; it is given to the node's user afterwards. */
  prepare?(node: HookedNode): Promise<void>;
  /** Before each start, and before a wipe. */
  beforeStart?(node: HookedNode): Promise<void>;
  /**
   * Returns environment variables for the node. They override variables of the same name in `own`, which holds the
   * system's variables.
   */
  variables?(node: HookedNode, own: NodeCommand['env']): Readonly<Record<string, string>>;
  /** Wraps the whole command, with the runner's rights. */
  wrapOutside?(node: HookedNode, argv: readonly string[]): readonly string[];
  /** Wraps the system's own command, in the node's network and as its user. */
  wrapInside?(node: HookedNode, argv: readonly string[]): readonly string[];
  /** After all nodes were killed, and before their folders are removed. */
  stop?(): Promise<void>;
}
