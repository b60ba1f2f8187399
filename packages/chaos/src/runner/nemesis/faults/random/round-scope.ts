// Decides what the random rounds of a run may do. A round only combines faults that the run may also inject
// individually. It therefore respects the test's list of faults, the options `except` and `waive`, and the limits of
// the environment.
import type { Environment } from '../../../environment/environment.ts';
import { isCluster, serviceOf, type Application } from '../../../history/application.ts';
import { reachesMajority } from '../../../history/effects.ts';
import type { Fault } from '../../interface/fault.ts';
import { peersOf, targetsOf } from '../../interface/nodes.ts';
import { whyClockIsFixed } from '../clock/clock-coverage.ts';
import type { Shape, StrikeKind } from './draw-round.ts';
import { TRAITS } from './strike-traits.ts';

/** The nodes of one role, identified by one of these nodes. */
export interface RoundGroup {
  readonly node: string;
  /** `node` is for a service of an application that is not a cluster, and so has no majority to lose. */
  readonly reach: 'node' | 'minority' | 'majority';
}

export interface RoundScope {
  readonly kinds: readonly StrikeKind[];
  readonly shapes: readonly Shape[];
  /** The groups of nodes that a kill may hit instead of a single node. */
  readonly shares: readonly ('majority' | 'all')[];
  readonly losesPower: boolean;
  readonly groups: readonly RoundGroup[];
  /** The nodes in whose role a clock cannot be set. Their rounds have no clock jumps. */
  readonly withFixedClocks: readonly string[];
}

export interface ScopeFacts {
  readonly environment: Environment;
  /** The faults that the test allows. */
  readonly allowed: readonly Fault[];
  /** The allowed faults that can be injected here. */
  readonly fitting: readonly Fault[];
  readonly keepsMajority: boolean;
  readonly application?: Application | undefined;
}

/** Undefined if a round would have nothing to do. */
export function scopeOf(facts: ScopeFacts): RoundScope | undefined {
  const { environment, allowed, fitting, keepsMajority } = facts;
  const fits = (...names: string[]): boolean => fitting.some(({ name }) => names.includes(name));
  // Overlapping strikes soon disable a majority of the nodes. This is allowed only if the run has another fault that
  // also disables a majority.
  const mayLoseMajority = !keepsMajority && fitting.some(reachesMajority);
  const mayRestartMajority =
    mayLoseMajority &&
    fitting.some(
      (fault) =>
        reachesMajority(fault) && fault.effects?.some((one) => one === 'stops' || one === 'restarts'),
    );
  const shares = [
    ...(fits('kill-majority', 'power-loss-majority', 'kill-all') ? (['majority'] as const) : []),
    ...(fits('kill-all') ? (['all'] as const) : []),
  ];
  const has: Record<StrikeKind, boolean> = {
    // If no fault of the run restarts a majority, the system may be one that keeps its data only in memory. Such a
    // system needs time between restarts, and random kills would not give it that time.
    kill: fits('kill') && mayRestartMajority,
    pause: fits('pause'),
    partition: fits('partition-one') && allowed.some(({ name }) => name === 'partition-leader'),
    delay: fits('latency'),
    clock: fits('clock-jump'),
  };
  const kinds = (Object.keys(has) as StrikeKind[]).filter((kind) => has[kind]);
  const withFixedClocks = targetsOf(environment).filter((node) =>
    peersOf(environment, node).some((peer) => whyClockIsFixed(environment, peer) !== undefined),
  );
  const groups = groupsOf(facts, mayLoseMajority).filter(
    ({ node }) => !withFixedClocks.includes(node) || kinds.some((kind) => kind !== 'clock'),
  );
  if (kinds.length === 0 || groups.length === 0) return undefined;
  const isOneWay = fits('partition-one-way');
  return {
    kinds,
    shapes: [
      'both',
      ...(isOneWay ? (['deaf', 'mute'] as const) : []),
      ...(isOneWay && fits('partition-bridge') ? (['links'] as const) : []),
    ],
    shares,
    losesPower: fits('power-loss-all'),
    groups,
    withFixedClocks,
  };
}

/**
 * Whether the rounds have every effect of this fault, so that a run need not repeat the fault. No round does what a
 * sequence does, which times its steps by the system's reactions. A fault on all nodes is too rare in rounds to count,
 * and it reveals what the earlier faults have left on the disks.
 */
export function isReplacedBy({ kinds }: RoundScope, { effects = [], reach }: Fault): boolean {
  return (
    reach !== 'all' && effects.every((effect) => kinds.some((kind) => TRAITS[kind].effects.includes(effect)))
  );
}

/** One entry for each node, so that a larger role gets more rounds. */
function groupsOf({ environment, application }: ScopeFacts, mayLoseMajority: boolean): RoundGroup[] {
  return targetsOf(environment).flatMap((node): RoundGroup[] => {
    const service = application && serviceOf(application, node);
    if (application === undefined || service === undefined)
      return [{ node, reach: mayLoseMajority ? 'majority' : 'minority' }];
    const hasQuorum = isCluster(application, service) && peersOf(environment, node).length >= 3;
    return [{ node, reach: !hasQuorum ? 'node' : mayLoseMajority ? 'majority' : 'minority' }];
  });
}
