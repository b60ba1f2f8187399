// What a run shall achieve. The plan, the length of a run without a time limit, and `Untested` all follow from this list.
import type { Leadership } from '../environment/system.ts';
import { isCluster, type Application } from '../history/application.ts';
import type { Effect } from '../history/effects.ts';
import { dependencyGoals, serviceGoals } from './application-goals.ts';
import type { PlanContext } from './fault.ts';

/** A fault with a certain effect has hit certain nodes. */
export interface Goal {
  readonly effect: Effect;
  readonly on: 'the leader' | 'a majority' | 'all nodes' | 'any node' | { readonly node: string };
  /** What is done to the nodes, such as `kill`. */
  readonly what: string;
  /** How long the fault must last, if longer than usual. */
  readonly leastMs?: number;
  /** Set if the fault must come as soon as the replicas have caught up. */
  readonly isEarly?: boolean;
  /** Set if it stands for its class in the first round of a default run. */
  readonly isFirst?: boolean;
  /** Of an application: whether it comes before or after the goals of its clusters. */
  readonly stage?: 'dependencies' | 'services';
  /** Set if the node's links are slowed down first, so that the fault finds requests under way. */
  readonly isInMidWork?: boolean;
  /** The plan has one fault for each of these. */
  readonly presets?: readonly PlanContext['preset'][];
}

/** Elections of 10 to 12 s are a common default. */
const SLOW_ELECTION_MS = 12_000;

/** Longer than the usual leases and timeouts. */
const CLOCK_JUMP_MS = 120_000;

/** The goals of a run on these nodes, the most telling first. */
export function goalsOf(nodes: readonly string[], leadership: Leadership, application?: Application): Goal[] {
  if (application === undefined) return clusterGoals(nodes, leadership);
  const ofReplicas = application.services.flatMap((service) => {
    const replicas = service.nodes.filter((node) => nodes.includes(node));
    return replicas.length < 2 || !isCluster(application, service)
      ? []
      : clusterGoals(replicas, service.hasLeader === true ? leadership : 'none');
  });
  return [...dependencyGoals(application, nodes), ...ofReplicas, ...serviceGoals(application, nodes)];
}

function clusterGoals(nodes: readonly string[], leadership: Leadership): Goal[] {
  const each = nodes.map((node) => ({ node }));
  // If the system has a primary that the runner does not know of, that is usually the first node, until the first failover.
  const guess = leadership === 'none' ? nodes[0] : undefined;
  const isEarly = guess !== undefined;
  const leader: Goal['on'] = guess === undefined ? 'the leader' : { node: guess };
  const kill = { effect: 'stops', what: 'kill' } as const;
  const isolation = { effect: 'isolates', what: 'isolation' } as const;
  // A node that falls far behind needs a snapshot. If the runner sees no elections, any node may need this long to be replaced.
  const longIsolation = { ...isolation, what: 'long isolation', leastMs: SLOW_ELECTION_MS };
  const powerLoss = { effect: 'loses-unsynced-data', what: 'power loss', on: 'all nodes' } as const;
  const jumps = [CLOCK_JUMP_MS, -CLOCK_JUMP_MS].map((offsetMs) => ({ clocks: 'wall', offsetMs }));
  const first = (...goals: Goal[]): Goal[] => goals.map((goal) => ({ ...goal, isFirst: true }));
  return [
    ...first(
      { ...isolation, on: leader, isEarly },
      { ...kill, on: leader },
      ...(leadership === 'none' ? [{ ...longIsolation, on: leader, isEarly }] : []),
      powerLoss,
      { ...kill, on: 'all nodes' },
      // A plan needs a first fault that leaves the guessed primary in place.
      ...(isEarly && nodes.length > 1 ? each.slice(-1).map((on) => ({ ...kill, on })) : []),
      { effect: 'pauses', what: 'pause', on: leader },
    ),
    { effect: 'restarts-in-turn', what: 'rolling restart', on: 'any node' },
    ...first(
      { effect: 'moves-clocks', what: 'clock fault', on: leader, presets: jumps },
      { effect: 'interrupts-recovery', what: 'quick sequence', on: 'any node' },
    ),
    ...each.flatMap((on) => [
      { ...kill, on },
      { ...isolation, on },
    ]),
    // Only a second recovery shows what the first has left on the disk.
    { ...powerLoss, presets: [{ isSecond: true }] },
    { ...kill, on: 'a majority' },
    { effect: 'shuts-down', what: 'graceful stop', on: leader, isFirst: true },
    ...each.slice(leadership === 'none' ? 1 : -1).map((on) => ({ ...longIsolation, on })),
    { effect: 'changes-members', what: 'change of members', on: 'any node' },
    { effect: 'degrades-links', what: 'slow or lossy link', on: 'any node', isFirst: true },
    { effect: 'impairs-disk', what: 'disk fault', on: 'any node' },
  ];
}

export function victimOf({ on, stage }: Goal): string {
  if (on === 'all nodes' && stage !== undefined) return 'all services';
  return typeof on === 'string' ? on : on.node;
}

/** Such as `kill: n2`. */
export function nameOfGoal(goal: Goal): string {
  return `${goal.what}: ${victimOf(goal)}`;
}
