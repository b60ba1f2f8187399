// The goals that an application has in addition to the goals of its clusters. They are listed in the order of a default
// run. No service is restarted until each of its dependencies has suffered its faults, because a restart would repair a
// service that has not recovered.
import {
  dependentsOf,
  isBackend,
  isBehindProxy,
  isCluster,
  isReplicated,
  type Application,
  type Service,
} from '../../history/application.ts';
import { STEP_BACK } from '../faults/clock/clock-fault.ts';
import type { Goal } from './goals.ts';

/** Long enough to outlast a driver's first attempts to reconnect, and the usual timeouts of five and ten seconds. */
const OUTAGE_MS = 10_000;
/** Long enough to outlast drivers that give up after ten attempts or after a minute. */
const EXTENDED_OUTAGE_MS = 70_000;
/**
 * TCP retransmits 12.6 s after a loss, and then not again until 25 s. A silence of this length ends before the first of
 * these retransmissions.
 */
const SILENCE_MS = 10_500;
/** Longer than the shortest leases of locks and jobs. */
const PAUSE_MS = 5000;
/** A driver has time to connect again and to send requests between two resets. */
const RESET = { everyMs: 300 };

const KILL = { effect: 'stops', what: 'kill', isInMidWork: true } as const;
const SILENCE = { effect: 'isolates', what: 'long isolation', leastMs: SILENCE_MS } as const;
const ROLLING_RESTART: Goal = { effect: 'restarts-in-turn', what: 'rolling restart', on: 'any node' };
const DEPLOYMENT = { effect: 'shuts-down', what: 'graceful stop' } as const;
const PAUSE = { effect: 'pauses', what: 'pause', leastMs: PAUSE_MS, acceptsShorter: true } as const;
const VANISHING = { effect: 'abandons-connections', what: 'vanished machine', isThorough: true } as const;
const EXTENDED_OUTAGE = {
  effect: 'stops',
  what: 'outage of over a minute',
  leastMs: EXTENDED_OUTAGE_MS,
  // `isExtended` makes the preset distinct. Otherwise the planner would treat this outage as a longer version of the
  // shorter kill, and drop that kill.
  presets: [{ isIdle: true, isExtended: true }],
  isThorough: true,
} as const;
/** A default run spends its time on the services that hold data. */
const DEFERRED = { what: 'long fault of a stateless service', isThorough: true } as const;

/** Goals in which each service that others depend on fails in every way, while the dependent services keep running. */
export function dependencyGoals(application: Application, targets: readonly string[]): Goal[] {
  const needed = application.services
    .filter((service) => dependentsOf(application, service).length > 0)
    .sort((a, b) => Number(isBackend(application, b)) - Number(isBackend(application, a)));
  const goalsOfService = (service: Service, on: Goal['on']): Goal[] => {
    const reset: Goal = { effect: 'resets-connections', what: 'reset of connections', on, presets: [RESET] };
    const isUsed = application.dependencies.some(({ to, isSeen }) => to === service.name && isSeen);
    // A replicated service gets only the reset here, because other goals already take down its individual replicas.
    if (isReplicated(service)) return isUsed ? [reset] : [];
    const address: Goal = { effect: 'changes-address', what: 'new address', on };
    const deferred = isBehindProxy(application, service) && DEFERRED;
    return [
      // Kill the dependency both while its callers are idle and while they are busy. An idle worker waits in a blocking
      // call, whereas a busy worker holds transactions, and different code recovers from each case.
      {
        effect: 'stops',
        what: 'long outage',
        on,
        leastMs: OUTAGE_MS,
        presets: [{ isIdle: true }],
        ...deferred,
      },
      { ...KILL, on },
      ...(isUsed ? [reset, { ...SILENCE, on, ...deferred }] : []),
      ...(service.keepsAddress === true ? [] : [address]),
      { ...DEPLOYMENT, on },
      // These come last, since a reset would repair a half-open connection, and further kills would add to a long back-off.
      { ...VANISHING, on },
      { ...EXTENDED_OUTAGE, on },
    ];
  };
  return forEach(needed, targets, goalsOfService).map((goal) => ({ ...goal, stage: 'dependencies' }));
}

/**
 * Each service that does the application's work is paused, redeployed and killed while it is working. In addition, each
 * replica in turn is cut off from its dependencies, while the other replicas take over its locks and jobs. Finally, all
 * services fail at once.
 */
export function serviceGoals(application: Application, targets: readonly string[]): Goal[] {
  const working = application.services.filter(
    (service) => !isBackend(application, service) && !isCluster(application, service),
  );
  // Any service may be the one that makes ids or time stamps. A cluster has its own goals for clocks.
  const clocked = application.services.filter(
    (service) => service.isProxy !== true && !isCluster(application, service),
  );
  const replicated = working.filter(isReplicated);
  const nodesOf = (services: readonly Service[]): Goal['on'][] =>
    services.flatMap(({ nodes }) => nodes.filter((node) => targets.includes(node))).map((node) => ({ node }));
  const goals: Goal[] = [
    ...nodesOf(replicated).map((on) => ({ ...SILENCE, on })),
    ...forEach(working, targets, (service, on) => [
      { ...PAUSE, on, ...(service.isProxy === true && DEFERRED) },
    ]),
    { effect: 'moves-clocks', what: 'clock fault', on: 'any node' },
    ...forEach(clocked, targets, (_, on) => [
      { effect: 'moves-clocks', what: 'clock fault', on, presets: [STEP_BACK] },
    ]),
    ...forEach(working, targets, (_, on) => [{ ...DEPLOYMENT, on, isInMidWork: true }]),
    ...nodesOf(working).map((on) => ({ ...KILL, on })),
    ...(replicated.length > 0 ? [ROLLING_RESTART] : []),
    { effect: 'stops', what: 'kill', on: 'all nodes' },
    { effect: 'loses-unsynced-data', what: 'power loss', on: 'all nodes' },
  ];
  return goals.map((goal) => ({ ...goal, stage: 'services' }));
}

/** Collects the goals of each service, aimed at the first of its nodes that faults may hit. */
function forEach(
  services: readonly Service[],
  targets: readonly string[],
  goalsOfService: (service: Service, on: Goal['on']) => Goal[],
): Goal[] {
  return services.flatMap((service) => {
    const node = service.nodes.find((one) => targets.includes(one));
    return node === undefined ? [] : goalsOfService(service, { node });
  });
}
