// The goals that an application has beside those of its clusters. They are listed in the order of a default run: no service is
// restarted before all of its dependencies were broken, since a restart repairs a service that has not recovered.
import {
  dependentsOf,
  isBackend,
  isBehindProxy,
  isCluster,
  isReplicated,
  type Application,
  type Service,
} from '../../history/application.ts';
import type { Goal } from './goals.ts';

/** Longer than the first attempts of a driver to connect again, and than the usual timeouts of five and ten seconds. */
const OUTAGE_MS = 10_000;
/** Long enough for drivers to give up that stop after ten attempts, or after a minute. */
const EXTENDED_OUTAGE_MS = 70_000;
/** TCP sends again 12.6 s after a loss, and then only after 25 s. */
const SILENCE_MS = 10_500;
/** Longer than the shortest leases of locks and jobs. */
const PAUSE_MS = 5000;
/** A driver has time to connect again and to send requests between two resets. */
const RESET = { everyMs: 300 };

const KILL = { effect: 'stops', what: 'kill', isInMidWork: true } as const;
const SILENCE = { effect: 'isolates', what: 'long isolation', leastMs: SILENCE_MS } as const;
const ROLLING_RESTART: Goal = { effect: 'restarts-in-turn', what: 'rolling restart', on: 'any node' };
const DEPLOYMENT = { effect: 'shuts-down', what: 'graceful stop' } as const;
const PAUSE = { effect: 'pauses', what: 'pause', leastMs: PAUSE_MS } as const;
const VANISHING = { effect: 'abandons-connections', what: 'vanished machine', isThorough: true } as const;
const EXTENDED_OUTAGE = {
  effect: 'stops',
  what: 'outage of over a minute',
  leastMs: EXTENDED_OUTAGE_MS,
  // With the same preset as a shorter kill, it would take the place of that one.
  presets: [{ isIdle: true, isExtended: true }],
  isThorough: true,
} as const;
/** A default run spends its time on the services that hold data. */
const DEFERRED = { what: 'long fault of a stateless service', isThorough: true } as const;

/** The service behind each dependency fails in every way, and the services that need it go on running. */
export function dependencyGoals(application: Application, targets: readonly string[]): Goal[] {
  const needed = application.services
    .filter((service) => dependentsOf(application, service).length > 0)
    .sort((a, b) => Number(isBackend(application, b)) - Number(isBackend(application, a)));
  const goalsOfService = (service: Service, on: Goal['on']): Goal[] => {
    const reset: Goal = { effect: 'resets-connections', what: 'reset of connections', on, presets: [RESET] };
    const isUsed = application.dependencies.some(({ to, isSeen }) => to === service.name && isSeen);
    // Other goals take single replicas away.
    if (isReplicated(service)) return isUsed ? [reset] : [];
    const address: Goal = { effect: 'changes-address', what: 'new address', on };
    const deferred = isBehindProxy(application, service) && DEFERRED;
    return [
      // A worker without jobs waits in a blocking call, and one at work holds transactions. Each recovers by code of its own.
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
 * Each service that does the application's work is paused, deployed and killed in the middle of it. Replicas also lose their
 * dependencies one by one, while the others take over their locks and jobs. Then all services fail at once.
 */
export function serviceGoals(application: Application, targets: readonly string[]): Goal[] {
  const working = application.services.filter(
    (service) => !isBackend(application, service) && !isCluster(application, service),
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
    ...forEach(working, targets, (_, on) => [{ ...DEPLOYMENT, on, isInMidWork: true }]),
    ...nodesOf(working).map((on) => ({ ...KILL, on })),
    ...(replicated.length > 0 ? [ROLLING_RESTART] : []),
    { effect: 'stops', what: 'kill', on: 'all nodes' },
    { effect: 'loses-unsynced-data', what: 'power loss', on: 'all nodes' },
  ];
  return goals.map((goal) => ({ ...goal, stage: 'services' }));
}

/** The goals for the first node of each service that suffers faults. */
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
