import { ChaosError } from '../../../errors.ts';
import { describeUnknown } from '../../../util/unknown-names.ts';
import type { Fault } from '../interface/fault.ts';
import { clockDrift } from './clock/clock-drift.ts';
import { clockJump } from './clock/clock-jump.ts';
import { clockShift } from './clock/clock-shift.ts';
import { bitFlip } from './disk/bit-flip.ts';
import { diskFreeze } from './disk/disk-freeze.ts';
import { diskFull } from './disk/disk-full.ts';
import { diskSlow } from './disk/disk-slow.ts';
import { powerLoss } from './disk/power-loss.ts';
import { powerLossAll, powerLossOn, powerLossOnRole } from './disk/several-power-losses.ts';
import { truncate } from './disk/truncate.ts';
import { memberAdd } from './members/member-add.ts';
import { memberEmpty } from './members/member-empty.ts';
import { memberRemove } from './members/member-remove.ts';
import { memberReplace } from './members/member-replace.ts';
import { clientLatency, clientPartition } from './network/client-links.ts';
import { connectionReset } from './network/connection-reset.ts';
import { dnsFailure } from './network/dns-failure.ts';
import { duplicate } from './network/duplicate.ts';
import { jitter } from './network/jitter.ts';
import { latency } from './network/latency.ts';
import { loss } from './network/loss.ts';
import { narrow } from './network/narrow.ts';
import { newAddress } from './network/new-address.ts';
import { partitionBridge } from './network/partition-bridge.ts';
import { partitionFlapping } from './network/partition-flapping.ts';
import { partitionHalves } from './network/partition-halves.ts';
import { partitionLeader } from './network/partition-leader.ts';
import { partitionMajoritiesRing } from './network/partition-majorities-ring.ts';
import { partitionOneWay } from './network/partition-one-way.ts';
import { partitionOne } from './network/partition-one.ts';
import { vanish } from './network/vanish.ts';
import { cpuStarve } from './process/cpu-starve.ts';
import { gracefulStop, rollingRestart } from './process/deployments.ts';
import { kill } from './process/kill.ts';
import { pause } from './process/pause.ts';
import { killAll, onRole, onShare } from './process/several-processes.ts';
import { randomRound } from './random/random-round.ts';
import {
  sequenceClock,
  sequenceDelays,
  sequenceLagging,
  sequenceLeaders,
  sequenceMessages,
  sequencePauses,
  sequencePowerLosses,
  sequenceRestarts,
  sequenceSlowClock,
} from './sequences/sequences.ts';
import {
  sequenceBareMajority,
  sequenceCatchUp,
  sequenceClockRestarts,
  sequenceSlowElections,
  sequenceStaleLeader,
} from './sequences/long-sequences.ts';

interface Listing {
  readonly fault: Fault;
  /** The name of the group to which the fault belongs. */
  readonly group?: string;
  /** Set for the default faults that need no special set-up. They form the group `single`. */
  readonly isSingle?: boolean;
  /** Set for the harsher default faults. */
  readonly isHarsh?: boolean;
  /** Set for the default faults that Seaworthy's own test leaves to a thorough run. */
  readonly isLengthy?: boolean;
  /** Set for the faults that a thorough run adds. */
  readonly isOfThoroughRuns?: boolean;
  /** Set for the faults that Seaworthy's own runs add. A correct system need not promise to survive them. */
  readonly isOfOwnRuns?: boolean;
  /**
   * For a sequence: the link and clock faults among its steps. They are listed because they cannot be identified by
   * their effects. Excluding any of these faults excludes the sequence too.
   */
  readonly steps?: readonly Fault[];
  /** A default run gets this fault only if the harsher fault named here cannot be injected. */
  readonly fallbackFor?: Fault;
  /** A default run gets this fault only if the system is an application. */
  readonly isOfApplications?: boolean;
}

const powerLossMajority = powerLossOn('majority');
const defaultLatency = latency();
const LENGTHY = { isHarsh: true, isLengthy: true };

/** The built-in faults. Plans depend on their order, so a new one goes to the end. */
export const FAULTS: readonly Listing[] = [
  { fault: partitionHalves, group: 'partition', isSingle: true },
  { fault: partitionOne, group: 'partition', isSingle: true },
  { fault: partitionLeader, group: 'partition', isSingle: true },
  { fault: partitionMajoritiesRing, group: 'partition', isSingle: true },
  { fault: partitionOneWay, group: 'partition', isSingle: true },
  { fault: kill, isSingle: true },
  { fault: pause, isSingle: true },
  { fault: clockJump, group: 'clock', isSingle: true },
  { fault: clockDrift, group: 'clock', isSingle: true },
  { fault: memberAdd, group: 'membership', isSingle: true },
  { fault: memberRemove, group: 'membership', isSingle: true },
  { fault: memberReplace, group: 'membership', isSingle: true },
  { fault: memberEmpty, group: 'membership', isSingle: true },
  { fault: partitionBridge, group: 'partition', isSingle: true },
  { fault: partitionFlapping, group: 'partition', isSingle: true },
  { fault: killAll, isHarsh: true },
  { fault: defaultLatency, group: 'network', isSingle: true },
  { fault: jitter(), group: 'network', isSingle: true },
  { fault: loss(), group: 'network', isSingle: true },
  { fault: narrow(), group: 'network', isSingle: true },
  { fault: powerLoss, group: 'disk' },
  { fault: powerLossAll, group: 'disk', isHarsh: true },
  { fault: diskFull, group: 'disk' },
  { fault: diskSlow, group: 'disk', ...LENGTHY },
  { fault: diskFreeze, group: 'disk', isOfOwnRuns: true },
  { fault: bitFlip(), group: 'disk' },
  { fault: truncate(), group: 'disk' },
  { fault: cpuStarve },
  { fault: clockShift },
  { fault: onShare('kill', 'minority') },
  { fault: onShare('kill', 'majority'), isHarsh: true, fallbackFor: powerLossMajority },
  { fault: onShare('pause', 'minority') },
  { fault: onShare('pause', 'majority') },
  { fault: powerLossOn('minority') },
  { fault: powerLossMajority, isHarsh: true },
  { fault: clientPartition },
  { fault: clientLatency },
  { fault: sequenceLagging, group: 'sequence', isHarsh: true, steps: [partitionLeader, defaultLatency] },
  { fault: sequenceLeaders, group: 'sequence', isHarsh: true, steps: [partitionLeader, defaultLatency] },
  { fault: sequenceRestarts, group: 'sequence', isHarsh: true, fallbackFor: sequencePowerLosses },
  { fault: sequencePowerLosses, group: 'sequence', isHarsh: true, steps: [partitionLeader] },
  { fault: sequenceMessages, group: 'sequence', isHarsh: true, steps: [partitionOneWay, defaultLatency] },
  { fault: sequenceClock, group: 'sequence', isHarsh: true, steps: [partitionLeader, clockJump] },
  { fault: gracefulStop, group: 'deployment', isHarsh: true },
  { fault: rollingRestart, group: 'deployment', isHarsh: true },
  { fault: duplicate },
  { fault: sequencePauses, group: 'sequence', isHarsh: true },
  { fault: sequenceDelays, group: 'sequence', isHarsh: true, steps: [defaultLatency] },
  { fault: newAddress, isHarsh: true, isOfApplications: true },
  { fault: connectionReset(), isHarsh: true, isOfApplications: true },
  { fault: dnsFailure() },
  // These are not in the group `sequence`, because that would make the tests that name the group longer and harsher.
  { fault: sequenceCatchUp, isOfThoroughRuns: true, steps: [partitionLeader] },
  { fault: sequenceBareMajority, ...LENGTHY, steps: [partitionLeader] },
  {
    fault: sequenceSlowElections,
    ...LENGTHY,
    steps: [partitionBridge, defaultLatency, diskSlow],
  },
  { fault: sequenceClockRestarts, ...LENGTHY, steps: [clockJump] },
  { fault: vanish, isOfThoroughRuns: true, isOfApplications: true },
  { fault: sequenceSlowClock, isOfOwnRuns: true, steps: [partitionLeader, clockDrift] },
  { fault: randomRound },
  { fault: sequenceStaleLeader, ...LENGTHY, steps: [partitionLeader] },
];

/** The name of the group of all faults with `isSingle`. */
export const SINGLE = 'single';

/** The names of all built-in faults and of their groups. */
export const NEMESIS_NAMES: readonly string[] = [
  ...new Set([...FAULTS.map(({ fault }) => fault.name), ...FAULTS.flatMap(({ group }) => group ?? [])]),
  SINGLE,
];

/** The built-in faults that names of faults and of groups stand for. Throws `bad_arguments` for an unknown name. */
export function faultsNamed(names: readonly string[]): Fault[] {
  const unknown = names.filter((name) => !NEMESIS_NAMES.includes(name) && roleOfFault(name) === undefined);
  if (unknown.length > 0) {
    const lines = unknown.map((name) => describeUnknown('kind of fault', String(name), NEMESIS_NAMES));
    throw new ChaosError('bad_arguments', lines.join('; '));
  }
  const named = FAULTS.filter(({ fault, group, isSingle }) =>
    names.some((name) => name === fault.name || name === group || (name === SINGLE && isSingle)),
  );
  return [...named.map(({ fault }) => fault), ...[...new Set(names)].flatMap(faultOnRole)];
}

const ON_ROLE = /^(kill|pause|power-loss):(.+)$/;

/** The role in a name such as `kill:sentinel`. */
export function roleOfFault(name: string): string | undefined {
  return ON_ROLE.exec(name)?.[2];
}

function faultOnRole(name: string): Fault[] {
  const [, action, role] = ON_ROLE.exec(name) ?? [];
  if (role === undefined) return [];
  return [action === 'kill' || action === 'pause' ? onRole(action, role) : powerLossOnRole(role)];
}
