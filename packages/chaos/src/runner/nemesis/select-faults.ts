import { ChaosError } from '../../errors.ts';
import { isSwitchedOff } from '../../util/heuristics.ts';
import type { Environment } from '../environment/environment.ts';
import { servicesOf } from './services-of.ts';
import { isCluster, isReplicated, type Application } from '../history/application.ts';
import { findUnsupported } from './call-fault.ts';
import { defineFault, type FaultDefinition, type ListedFault } from './define-fault.ts';
import type { Fault } from './fault.ts';
import { FAULTS, faultsNamed } from './faults/index.ts';

/** The faults that the options of a nemesis stand for. */
export interface FaultSelection {
  readonly faults: readonly Fault[];
  /** Those that the test lists one by one. */
  readonly named: readonly Fault[];
  /** Those of each group that it lists. `single` is planned like the default, and is not among these. */
  readonly groups: readonly (readonly Fault[])[];
  /** The default faults that a correct system may not feel, or not recover from by itself. */
  readonly harsh: readonly Fault[];
}

/** Throws `bad_arguments` for an unknown name or an invalid fault. */
export function selectFaults(
  given: readonly (string | ListedFault)[] | undefined,
  except: readonly string[],
): FaultSelection {
  const excepted = faultsNamed(except);
  const isAllowed = (fault: Fault): boolean => !excepted.includes(fault);
  if (given === undefined) {
    const listed = FAULTS.filter(
      ({ fault, isSingle, builtOn }) =>
        isAllowed(fault) && !isSwitchedOff(fault.name) && (isSingle ?? builtOn?.every(isAllowed)),
    );
    const harsh = listed.filter(
      ({ fault, isSingle }) => isSingle !== true || fault.effects?.includes('moves-clocks'),
    );
    return {
      faults: listed.map(({ fault }) => fault),
      named: [],
      groups: [],
      harsh: harsh.map(({ fault }) => fault),
    };
  }
  const faults = readFaults(given).filter(isAllowed);
  const names = given.map((each) => (typeof each === 'string' ? each : each.name));
  const groups = given.map((name) =>
    FAULTS.filter(({ group }) => group === name)
      .map(({ fault }) => fault)
      .filter(isAllowed),
  );
  return { faults, named: faults.filter(({ name }) => names.includes(name)), groups, harsh: [] };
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
 * The default faults that suit the system. A cluster has none of an application's, and an application has those for a leader or a
 * majority only if a service is a cluster. Without `application`, any replicas may be one.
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

/** The faults without those that only stand in for another one that can be injected here. */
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
