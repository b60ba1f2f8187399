// A compose file often forms its cluster with a service that runs once, such as `rs.initiate()` in a container of its
// own. If the workload starts before that service has finished, it writes to nodes that are not yet connected, and the
// system seems to lose data.
//
// The compose file or the test can declare such set-up services. Otherwise the runner guesses from a service's
// behaviour. It reports each guess, and never fails a run because of a guess.
import { ChaosError } from '../../../../../errors.ts';
import { poll } from '../../../../../util/retry.ts';
import { containerState, isStopped } from '../../container-state.ts';
import {
  dependenciesOf,
  type ComposeModel,
  type Service,
  type ServiceContainer,
} from '../model/compose-model.ts';
import { readMappings } from '../model/service-ports.ts';
import { commandsOf, listens, recentExits } from './service-activity.ts';

/**
 * `namedMs` and `otherMs`: how long the runner waits for a possible set-up service once all nodes listen, depending on
 * whether it is expected to finish. `steadyMs`: how long a service must run the same processes to count as a worker.
 */
const DEADLINES = { namedMs: 180_000, otherMs: 60_000, steadyMs: 3000 };
const POLL_MS = 500;
const SET_UP_NAME =
  /(^|[^a-z])(init(db|iali[sz]e|iate)?|set-?up|bootstrap|migrat(e|or|ions?)|seed(s|er)?|create)($|[^a-z])/i;
/** A command that only keeps the container alive, as at the end of a script. */
const IDLE = /^(\S*\/)?(sleep (inf|\d{4,}|\d+[hd]\b)|tail -[fF]\b)/;
const SLEEP = /^(\S*\/)?sleep /;
const SHELL = /^(\S*\/)?(ba|da|a)?sh( |$)/;
const INIT = /^(\S*\/)?(tini|(docker|podman|dumb)-init) /;

/** How the services are observed. */
const ENGINE = { containerState, commandsOf, listens, recentExits };
type Engine = typeof ENGINE;

export interface OtherService extends ServiceContainer {
  /** As the user wrote it. */
  readonly declared: Service;
  /**
   * False if the file or the test declares the service as a set-up service. A service that is declared to keep running
   * is not awaited at all.
   */
  readonly isGuessed: boolean;
  /** The container that holds its network namespace, if it has one of its own. */
  readonly holder: string | undefined;
}

/**
 * Whether a service is declared to run once, or undefined if nothing is declared. `setUps` is the test's
 * `setUpServices`.
 */
export function isDeclaredSetUp(
  name: string,
  services: ComposeModel['services'],
  setUps: readonly string[] | undefined,
): boolean | undefined {
  const conditions = Object.values(services).map((other) => dependenciesOf(other)[name]?.condition);
  if (conditions.includes('service_completed_successfully')) return true;
  return setUps?.includes(name) ?? (conditions.includes('service_healthy') ? false : undefined);
}

export function isNamedLikeSetUp(name: string): boolean {
  return SET_UP_NAME.test(name);
}

function isExpectedToFinish({ service, isGuessed }: OtherService): boolean {
  return !isGuessed || isNamedLikeSetUp(service);
}

/**
 * Waits until a service has finished, or looks like it will keep running. Returns a warning if that conclusion is a
 * guess. Throws `environment_failed` only for a declared set-up service that keeps failing.
 */
export async function awaitSetUp(
  other: OtherService,
  signal: AbortSignal,
  deadlines = DEADLINES,
  engine: Engine = ENGINE,
): Promise<string | undefined> {
  const { service, id, isGuessed } = other;
  const timeoutMs = isExpectedToFinish(other) ? deadlines.namedMs : deadlines.otherMs;
  const observe = activityOf(other, deadlines.steadyMs, engine);
  const exits = new Map<string, number>();
  const hasSucceeded = (): boolean => [...exits.values()].includes(0);
  const { restarts: earlierRestarts } = await engine.containerState(id);
  const check = async (): Promise<Activity | undefined> => {
    signal.throwIfAborted();
    const state = await engine.containerState(id);
    if (isStopped(state)) return 'done';
    if (state.restarts > exits.size)
      for (const [time, code] of await engine.recentExits(id)) exits.set(time, code);
    // A script that ignores errors exits with 0 even if it ran before the nodes were listening. So only an exit after
    // this wait has begun ends the wait.
    if (hasSucceeded() && state.restarts > earlierRestarts) return 'done';
    return state.runs ? await observe(state.health) : undefined;
  };
  const activity = await poll(check, { timeoutMs, intervalMs: POLL_MS });
  if (activity === 'done' || hasSucceeded()) return undefined;
  const remedy =
    'list the services that must exit before the workload in setUpServices (the list may be empty)';
  if (activity === 'works')
    return `the service ${service} looks like a worker, so the runner did not wait for it to exit; ${remedy}`;
  const failures =
    exits.size === 0
      ? ''
      : `, and has failed ${exits.size} times, most recently with code ${[...exits.values()].at(-1)}`;
  const finding = `has not finished ${timeoutMs / 1000} s after the nodes had started${failures}`;
  if (isGuessed) return `the service ${service} looks like a set-up service, but ${finding}; ${remedy}`;
  if (exits.size > 0)
    throw new ChaosError(
      'environment_failed',
      `the set-up service ${service} ${finding}; see logs/${service}.log`,
    );
  await poll(check, { timeoutMs: Infinity, intervalMs: POLL_MS });
  return undefined;
}

/**
 * Finds the services in `daemons` that exited during the workload. They were assumed to keep running, but may have been
 * set-up services after all. Returns a warning for each.
 */
export async function describeLateExits(
  daemons: readonly ServiceContainer[],
  engine: Pick<Engine, 'containerState'> = ENGINE,
): Promise<string[]> {
  const sentences = daemons.map(async ({ service, id }) => {
    const state = await engine.containerState(id);
    if (!isStopped(state) || (state.exitCode !== 0 && !isNamedLikeSetUp(service))) return [];
    return `the service ${service} exited with code ${state.exitCode} after the workload had begun; if it prepares the system, give the test \`setUpServices: ['${service}']\` (--set-up-services ${service}), and otherwise \`setUpServices: []\``;
  });
  return (await Promise.all(sentences)).flat();
}

/**
 * `done`: the service has exited, is idle, listens or is healthy. `works`: it keeps running the same programs, as a
 * worker does.
 */
type Activity = 'done' | 'works';

/**
 * Returns a function that inspects a running service. It returns undefined while the service may still be preparing the
 * system.
 */
function activityOf(
  other: OtherService,
  steadyMs: number,
  engine: Engine,
): (health: string | undefined) => Promise<Activity | undefined> {
  const { id, holder, declared, isGuessed } = other;
  const udpPorts = [...(declared.ports ?? []), ...(declared.expose ?? [])]
    .flatMap(readMappings)
    .flatMap(({ port, protocol }) => (protocol === 'udp' ? port : []));
  let last = { work: '', since: 0 };
  return async (health) => {
    if (isGuessed && holder !== undefined && (await engine.listens(holder, udpPorts))) return 'done';
    const commands = await engine.commandsOf(id);
    // A script may still work in the background while its foreground command idles, so all processes must be idle.
    const work = commands.filter((command) => !SHELL.test(command) && !INIT.test(command));
    if (work.length > 0 && work.every((command) => IDLE.test(command))) return 'done';
    if (isExpectedToFinish(other)) return undefined;
    // A set-up script may be healthy long before its last step.
    if (health === 'healthy' && !SHELL.test(commands[0] ?? 'sh')) return 'done';
    if (work.join('\n') !== last.work) last = { work: work.join('\n'), since: performance.now() };
    const isSteady = work.length > 0 && performance.now() - last.since >= steadyMs;
    return isSteady && !work.some((command) => SLEEP.test(command)) ? 'works' : undefined;
  };
}
