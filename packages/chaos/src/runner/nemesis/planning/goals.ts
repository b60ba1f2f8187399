// The goals that a run should achieve. The plan, the length of a run without a time limit, and the summary's line
// `Untested` are all derived from this list.
import type { Leadership } from '../../environment/system.ts';
import { isCluster, type Application } from '../../history/application.ts';
import type { Effect } from '../../history/effects.ts';
import { CLOCK_JUMP_MS, STEP_BACK } from '../faults/clock/clock-fault.ts';
import { LONG_LAG_WRITES } from '../faults/sequences/long-sequences.ts';
import type { PlanContext } from '../interface/fault.ts';
import { dependencyGoals, serviceGoals } from './application-goals.ts';

/** A goal is met once a fault with a certain effect has hit certain nodes. */
export interface Goal {
  readonly effect: Effect;
  readonly on: 'the leader' | 'a majority' | 'all nodes' | 'any node' | { readonly node: string };
  /**
   * Set if the leader is unknown and `on` is only a stand-in for it. A fault on any of these nodes then meets the goal.
   */
  readonly among?: readonly string[];
  /** What is done to the nodes, such as `kill`. */
  readonly what: string;
  /** How long the fault must last, if longer than usual. */
  readonly leastMs?: number;
  /** Set if `leastMs` is only for the plan, and a shorter fault meets the goal too. */
  readonly acceptsShorter?: boolean;
  /** How many writes a node must miss. */
  readonly leastWrites?: number;
  /** Set if only a thorough run has this goal. */
  readonly isThorough?: boolean;
  /** Set if the goal takes several seconds, so that a brief run leaves it to a thorough run. */
  readonly isLengthy?: boolean;
  /** Set if the goal has a sequence of its own, which then does not count as one of the quick sequences. */
  readonly hasOwnSequence?: boolean;
  /** Set if this goal only repeats the fault of another goal, on a different node or at a later time. */
  readonly isRepetition?: boolean;
  /** Set if the links and a disk must be slow during the fault. */
  readonly isSlowedDown?: boolean;
  /** Set if the fault must come as soon as the replicas have caught up. */
  readonly isEarly?: boolean;
  /** Set if this goal represents its class of fault in the first pass of a default run. */
  readonly isFirst?: boolean;
  /**
   * For a goal of an application: whether it comes before (`dependencies`) or after (`services`) the goals of the
   * application's clusters.
   */
  readonly stage?: 'dependencies' | 'services';
  /** Set if the node's links are slowed down first, so that the fault finds requests under way. */
  readonly isInMidWork?: boolean;
  /** The plan gets one fault for each of these presets. */
  readonly presets?: readonly PlanContext['preset'][];
}

/** `guessed`: the runner infers the leader from the messages of the nodes, and may find none. */
export type KnownLeadership = Leadership | 'guessed';

/** Chooses the nodes that stand in for the leader when no leader is known. */
export interface StandIns {
  /** Puts the nodes of a cluster in the order in which goals name them. The first node stands in for the leader. */
  readonly order: (nodes: readonly string[]) => readonly string[];
  /**
   * Whether the early isolation hits the first node that the test lists, regardless of `order`. That node is usually
   * the initial primary.
   */
  readonly isolatesFirst: boolean;
}

const AS_LISTED: StandIns = { order: (nodes) => nodes, isolatesFirst: true };

/** Many systems take 10 to 12 s for an election with their default settings. */
const SLOW_ELECTION_MS = 12_000;

/**
 * The goals of a thorough run on these nodes, with the most informative goals first. Other runs omit the goals for
 * which {@link needsThoroughRun} is true.
 */
export function goalsOf(
  nodes: readonly string[],
  leadership: KnownLeadership,
  application?: Application,
  standIns = AS_LISTED,
): Goal[] {
  if (application === undefined) return clusterGoals(nodes, leadership, standIns);
  const ofReplicas = application.services.flatMap((service) => {
    const replicas = service.nodes.filter((node) => nodes.includes(node));
    return replicas.length < 2 || !isCluster(application, service)
      ? []
      : clusterGoals(replicas, service.hasLeader === true ? leadership : 'none', standIns);
  });
  return [...dependencyGoals(application, nodes), ...ofReplicas, ...serviceGoals(application, nodes)];
}

function clusterGoals(nodes: readonly string[], leadership: KnownLeadership, standIns: StandIns): Goal[] {
  const isKnown = leadership === 'elected' || leadership === 'fixed';
  const each = (isKnown ? nodes : standIns.order(nodes)).map((node) => ({ node }));
  const standIn = leadership === 'none' ? each[0] : undefined;
  const isEarly = standIn !== undefined;
  const leader: Goal['on'] = standIn ?? 'the leader';
  const isolated = isEarly && standIns.isolatesFirst ? { node: nodes[0] as string } : leader;
  const others = each.filter(({ node }) => typeof isolated === 'string' || node !== isolated.node);
  // Every node is killed and isolated, but the other faults that are meant for the leader hit only one node.
  const once = { on: leader, ...(isEarly && { among: nodes }) };
  const kill = { effect: 'stops', what: 'kill' } as const;
  const isolation = { effect: 'isolates', what: 'isolation' } as const;
  // A long isolation makes a node fall so far behind that it needs a snapshot. Also, if the runner cannot see
  // elections, any node may be the leader, and replacing it may take this long.
  const longIsolation = { ...isolation, what: 'long isolation', leastMs: SLOW_ELECTION_MS };
  const powerLoss = { effect: 'loses-unsynced-data', what: 'power loss', on: 'all nodes' } as const;
  const jumps = [CLOCK_JUMP_MS, -CLOCK_JUMP_MS].map((offsetMs) => ({ clocks: 'wall', offsetMs }));
  const first = (...goals: Goal[]): Goal[] => goals.map((goal) => ({ ...goal, isFirst: true }));
  return [
    ...first(
      { ...isolation, on: isolated, isEarly },
      { ...kill, on: leader },
      ...(isKnown ? [] : [{ ...longIsolation, on: isolated, isEarly }]),
      powerLoss,
      { ...kill, on: 'all nodes' },
      // A plan needs a first fault that leaves the presumed primary in place.
      ...(isEarly ? others.slice(-1).map((on) => ({ ...kill, on })) : []),
      { effect: 'pauses', what: 'pause', ...once },
    ),
    { effect: 'restarts-in-turn', what: 'rolling restart', on: 'any node' },
    ...first(
      { effect: 'moves-clocks', what: 'clock fault', ...once, presets: jumps },
      { effect: 'interrupts-recovery', what: 'quick sequence', on: 'any node' },
      { effect: 'moves-clocks', what: 'clock fault', ...once, presets: [STEP_BACK] },
    ),
    ...each.flatMap((on) => [
      { ...kill, on, isRepetition: true },
      { ...isolation, on, isRepetition: true },
    ]),
    // Repeat the power loss, because only a second recovery reveals what the first recovery has left on the disk.
    { ...powerLoss, presets: [{ isSecond: true }], isRepetition: true },
    { ...kill, on: 'a majority' },
    { effect: 'shuts-down', what: 'graceful stop', ...once, isFirst: true },
    ...(isKnown ? each.slice(-1) : others).map((on) => ({ ...longIsolation, on })),
    { effect: 'changes-members', what: 'change of members', on: 'any node' },
    { effect: 'degrades-links', what: 'slow or lossy link', on: 'any node', isFirst: true },
    // This goal has `isFirst`, because the faults of the first pass never overlap others. A node that another fault has
    // cut off writes nothing, so a disk fault would have no effect on it.
    { effect: 'impairs-disk', what: 'disk fault', on: 'any node', isFirst: true },
    ...lengthyGoals(nodes),
  ];
}

function lengthyGoals(nodes: readonly string[]): Goal[] {
  const goal = { on: 'any node', isLengthy: true } as const;
  const sequence = { ...goal, hasOwnSequence: true };
  const longLag = { leastWrites: LONG_LAG_WRITES, isThorough: true };
  const ofMajority: Goal[] = [
    { ...sequence, effect: 'wakes-stale-leader', what: 'pause of an isolated node' },
    { ...sequence, effect: 'causes-lag', what: 'crash after a long lag', ...longLag },
    { ...sequence, effect: 'leaves-bare-majority', what: 'election by a bare majority' },
    { ...sequence, effect: 'slows-elections', what: 'slow election' },
    { ...goal, effect: 'changes-members', what: 'slow change of members', isSlowedDown: true },
  ];
  return [
    ...(nodes.length >= 3 ? ofMajority : []),
    { ...sequence, effect: 'restarts-with-skew', what: 'restart with a wrong clock' },
  ];
}

export function needsThoroughRun({ isThorough = false, isLengthy = false }: Goal, isBrief = false): boolean {
  return isThorough || (isBrief && isLengthy);
}

export function victimOf({ on, among, stage }: Goal): string {
  if (among !== undefined) return among.join(' or ');
  if (on === 'all nodes' && stage !== undefined) return 'all services';
  return typeof on === 'string' ? on : on.node;
}

/** Such as `kill: n2`. */
export function nameOfGoal(goal: Goal): string {
  return `${goal.what}: ${victimOf(goal)}`;
}
