import { ChaosError } from '../../../errors.ts';
import { isSwitchedOff } from '../../../util/heuristics.ts';
import type { Environment } from '../../environment/environment.ts';
import { isCluster, isReplicated, type Application } from '../../history/application.ts';
import type { Effect, Reach } from '../../history/effects.ts';
import { FAULTS, faultsNamed } from '../faults/index.ts';
import { randomRound } from '../faults/random/random-round.ts';
import { findUnsupported } from '../interface/call-fault.ts';
import { defineFault, type FaultDefinition, type ListedFault } from '../interface/define-fault.ts';
import { isSequence, type Fault } from '../interface/fault.ts';
import { servicesOf } from './services-of.ts';

/** The faults that the options of a nemesis stand for. */
export interface FaultSelection {
  readonly faults: readonly Fault[];
  /** The test's list as it was given. It is empty for the default faults. */
  readonly listed: readonly (string | ListedFault)[];
  /** The faults that the test names individually. */
  readonly named: readonly Fault[];
  /**
   * For each entry of `listed`, the faults of the group that it names. The group `single` is planned like the default,
   * and is not included.
   */
  readonly groups: readonly (readonly Fault[])[];
  /** The default faults that may have no effect on a correct system, or from which it may not recover without help. */
  readonly harsh: readonly Fault[];
  /**
   * False if the test excludes random rounds or any sequence. A round could perform the steps of an excluded sequence
   * by chance.
   */
  readonly allowsRounds: boolean;
  /** The faults that random rounds may use: the test's other faults, or the default faults if it lists only rounds. */
  readonly partsOfRounds: readonly Fault[];
}

/** Throws `bad_arguments` for an unknown name or an invalid fault. */
export function selectFaults(
  given: readonly (string | ListedFault)[] | undefined,
  except: readonly string[],
  { isThorough = false, mustRecover = false } = {},
): FaultSelection {
  const excepted = faultsNamed(except);
  const isAllowed = (fault: Fault): boolean => !excepted.some((one) => one === fault || isPartOf(one, fault));
  const allowsRounds = !excepted.some(isSequence) && !isSwitchedOff(randomRound.name);
  if (given === undefined) {
    // The lengthy sequences are not in the group `sequence`, but a test that excludes the group wants none of them.
    const leavesOutLengthy = (fault: Fault): boolean =>
      (mustRecover && !isThorough) || (isSequence(fault) && except.includes('sequence'));
    const listed = FAULTS.filter(
      ({ fault, isSingle, isHarsh, isLengthy = false, isOfThoroughRuns = false, isOfOwnRuns = false }) =>
        isAllowed(fault) &&
        !(isLengthy && leavesOutLengthy(fault)) &&
        !isSwitchedOff(fault.name) &&
        (isSingle ?? isHarsh ?? ((isThorough && isOfThoroughRuns) || (mustRecover && isOfOwnRuns))),
    );
    const harsh = listed.filter(
      ({ fault, isSingle }) => isSingle !== true || fault.effects?.includes('moves-clocks'),
    );
    return {
      faults: listed.map(({ fault }) => fault),
      listed: [],
      named: [],
      groups: [],
      harsh: harsh.map(({ fault }) => fault),
      allowsRounds,
      partsOfRounds: listed.map(({ fault }) => fault),
    };
  }
  const names = given.map((each) => (typeof each === 'string' ? each : each.name));
  const listed = readFaults(given).filter((fault) => !excepted.includes(fault));
  // A name in `except` also removes the faults that have it as a step, or that have all its effects on at least as many
  // nodes. But such an indirect match never removes a fault that the test names, nor all faults of a group that the
  // test names.
  const groups = given.map((name) => {
    const members = listed.filter((fault) => FAULTS.some((one) => one.fault === fault && one.group === name));
    return members.some(isAllowed) ? members.filter(isAllowed) : members;
  });
  const faults = listed.filter(
    (fault) => isAllowed(fault) || names.includes(fault.name) || groups.flat().includes(fault),
  );
  const others = faults.filter((fault) => fault !== randomRound);
  const hasOnlyRounds = others.length === 0 && faults.length > 0;
  return {
    faults,
    listed: given,
    named: faults.filter(({ name }) => names.includes(name)),
    groups,
    harsh: [],
    allowsRounds,
    partsOfRounds: hasOnlyRounds ? selectFaults(undefined, except).faults : others,
  };
}

/** For each effect on a process, the effects that include it. */
const INCLUDING: Partial<Record<Effect, readonly Effect[]>> = {
  stops: ['stops', 'restarts', 'shuts-down'],
  pauses: ['pauses'],
  'loses-unsynced-data': ['loses-unsynced-data'],
};
const WIDTH: Readonly<Record<Reach, number>> = {
  node: 0,
  leader: 0,
  minority: 1,
  majority: 2,
  role: 3,
  all: 3,
};

/** Whether the fault `whole` has all the effects of the fault `part`, on at least as many nodes. */
function isPartOf(part: Fault, whole: Fault): boolean {
  if (FAULTS.some(({ fault, steps }) => fault === whole && steps?.includes(part))) return true;
  const { effects = [], reach = 'node' } = part;
  const isIncluded = (effect: Effect) => INCLUDING[effect]?.some((one) => whole.effects?.includes(one));
  return effects.length > 0 && effects.every(isIncluded) && WIDTH[whole.reach ?? 'node'] >= WIDTH[reach];
}

function readFaults(given: readonly (string | ListedFault)[]): Fault[] {
  const builtIn = faultsNamed(given.filter((each) => typeof each === 'string'));
  const own = [...new Set(given.filter((each) => typeof each !== 'string'))];
  const faults = [...builtIn, ...own.map((definition) => defineFault(definition as FaultDefinition))];
  const twice = faults.find(({ name }, at) => faults.findIndex((other) => other.name === name) < at);
  if (twice === undefined) return faults;
  throw new ChaosError('bad_arguments', `nemesis.faults: two faults are named ${twice.name}`);
}

/**
 * The default faults that suit the system. A cluster does not get the faults that are meant for applications. An
 * application gets the faults on a leader or a majority only if one of its services is a cluster. Without
 * `application`, any service with replicas is assumed to be a cluster.
 */
export function suitedTo(
  environment: Environment,
  faults: readonly Fault[],
  application?: Application,
): Fault[] {
  const services = application?.services ?? servicesOf(environment);
  if (services === undefined)
    return faults.filter((fault) => !FAULTS.some((one) => one.fault === fault && one.isOfApplications));
  const replicated = services.filter(isReplicated);
  if (replicated.some((service) => application === undefined || isCluster(application, service)))
    return [...faults];
  return faults.filter(
    ({ minNodes = 1, reach = 'node', effects = [] }) =>
      minNodes < 3 &&
      !['leader', 'minority', 'majority'].includes(reach) &&
      !effects.includes('changes-members') &&
      (replicated.length > 0 || !effects.includes('restarts-in-turn')),
  );
}

/** Removes each fallback fault whose preferred fault can be injected in this environment. */
export async function withoutFallbacks(
  faults: readonly Fault[],
  environment: Environment,
  callTimeoutMs: number | undefined,
): Promise<Fault[]> {
  const preferred = faults.filter((fault) => FAULTS.some(({ fallbackFor }) => fallbackFor === fault));
  const unsupported = await findUnsupported(preferred, environment, callTimeoutMs);
  const needless = FAULTS.filter(({ fallbackFor }) =>
    preferred.some((fault) => fault === fallbackFor && !unsupported.has(fault.name)),
  );
  return faults.filter((fault) => !needless.some((listing) => listing.fault === fault));
}
