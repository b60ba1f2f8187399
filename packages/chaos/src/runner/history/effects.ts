// Describes the effects of faults as data. The planner, the rules and the report rely on these effects, and never on
// the name of a fault.

export const EFFECTS = [
  /** The nodes of the fault are down for as long as it lasts. */
  'stops',
  /** Nodes end and start again while the fault lasts. */
  'restarts',
  /** Like `stops`, but the nodes get the time to finish their work. */
  'shuts-down',
  /** One node after another shuts down and starts again. */
  'restarts-in-turn',
  'pauses',
  'cuts-links',
  /** The cut links separate the nodes of the fault from all others, for as long as it lasts. */
  'isolates',
  'degrades-links',
  'loses-unsynced-data',
  'impairs-disk',
  'moves-clocks',
  'changes-members',
  /** A node misses many writes, and crashes while it catches up. */
  'causes-lag',
  /** A minority stays down while the remaining nodes lose their leader. */
  'leaves-bare-majority',
  'slows-elections',
  'restarts-with-skew',
  /** A paused leader resumes after it was replaced, and cannot hear from the other nodes. */
  'wakes-stale-leader',
  /** The fault has several steps, each of which comes while the system recovers from the one before. */
  'interrupts-recovery',
  /** The steps of the fault were chosen at random, and overlap. */
  'overlaps-at-random',
  'resets-connections',
  /** The nodes of the fault come back under their names, but at other addresses. */
  'changes-address',
  /** The nodes of the fault lose their connections, and their peers are not told. */
  'abandons-connections',
  /** The nodes of the fault start again on another version. */
  'changes-version',
] as const;

export type Effect = (typeof EFFECTS)[number];

/**
 * The largest part of the cluster that a fault may make unavailable at once. `node` and `minority` include the node
 * that the plan names as `target`.
 */
export type Reach = 'leader' | 'node' | 'minority' | 'role' | 'majority' | 'all';

/** Whether the other nodes must continue without the nodes of the fault. */
export function removesNodes(effects: readonly Effect[]): boolean {
  return (['stops', 'shuts-down', 'pauses', 'isolates'] as const).some((effect) => effects.includes(effect));
}

/** Whether some process ends and is started again. */
export function restartsNodes(effects: readonly Effect[]): boolean {
  return (['stops', 'shuts-down', 'restarts', 'restarts-in-turn'] as const).some((one) =>
    effects.includes(one),
  );
}

export function reachesMajority({ reach }: { readonly reach?: Reach | undefined }): boolean {
  return reach === 'majority' || reach === 'all';
}
