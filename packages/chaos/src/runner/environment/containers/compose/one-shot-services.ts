// A compose file often forms its cluster by a service that runs once, such as `rs.initiate()` in a container of its own.
// A workload that starts before it has ended writes to separate nodes, and the system seems to lose data. No field marks
// such a service, so the runner waits for each one that shows no sign of being a daemon.
import { ChaosError } from '../../../../errors.ts';
import { poll } from '../../../../util/retry.ts';
import { warn } from '../../../../util/unknown-names.ts';
import { containerState, isStopped } from '../container-state.ts';
import { dockerQuietly } from '../docker/docker-cli.ts';
import type { Service, ServiceContainer } from './compose-model.ts';

/** How long a service may take, from the moment when all nodes listen. */
const DEADLINES = { namedMs: 180_000, otherMs: 60_000 };
const POLL_MS = 500;
/** Names that say that a service runs once. */
const ONE_SHOT_NAME = /init|set-?up|bootstrap|migrat|seed|creat/i;
/** A line of `docker top` with a command that only keeps the container alive, as at the end of a script. */
const IDLE_PROCESS = /^ *\d+\s+(\S*\/)?(sleep (inf|\d{4,}|\d+[hd]\b)|tail -[fF]\b)/m;
/** A line of /proc/net/tcp or tcp6 in the state LISTEN, unless it is that of the engine's resolver at 127.0.0.11. */
const LISTENING = /^ *\d+: (?!0B00007F:)\S+ \S+ 0A /m;

export interface OtherService extends ServiceContainer {
  /** As the user wrote it. */
  readonly declared: Service;
  /** The container that holds its network namespace, if it has one of its own. */
  readonly holder: string | undefined;
}

/** Whether the compose file says that a service goes on running. */
function isDaemon({ restart, ports = [], expose = [], healthcheck }: Service): boolean {
  return (
    restart === 'always' ||
    restart === 'unless-stopped' ||
    ports.length + expose.length > 0 ||
    (healthcheck !== undefined && (healthcheck as { disable?: boolean }).disable !== true)
  );
}

/**
 * Waits until each service has exited, listens on a port or idles. At the deadline, one whose name says that it runs once is an
 * `environment_failed`; any other is taken for a daemon, with a warning.
 */
export async function awaitOneShotServices(
  services: readonly OtherService[],
  signal: AbortSignal,
  { namedMs, otherMs } = DEADLINES,
): Promise<void> {
  const awaitOne = async ({ service, id, holder }: OtherService): Promise<void> => {
    const isNamed = ONE_SHOT_NAME.test(service);
    const timeoutMs = isNamed ? namedMs : otherMs;
    const isSettled = async (): Promise<boolean> => {
      signal.throwIfAborted();
      const state = await containerState(id);
      if (!state.runs) return isStopped(state);
      return (holder !== undefined && (await listens(holder))) || (await idles(id));
    };
    if (await poll(isSettled, { timeoutMs, intervalMs: POLL_MS })) return;
    const finding = `the service ${service} has neither exited nor opened a port ${timeoutMs / 1000} s after the nodes did`;
    const remedy = 'if it is meant to go on running, give it `restart: always` or a health check';
    if (isNamed)
      throw new ChaosError('environment_failed', `${finding}; see logs/${service}.log, or, ${remedy}`);
    warn(`${finding}, and the workload starts without waiting any longer; ${remedy}`);
  };
  await Promise.all(services.filter(({ declared }) => !isDaemon(declared)).map(awaitOne));
}

async function listens(holder: string): Promise<boolean> {
  return LISTENING.test(await dockerQuietly(['exec', holder, 'sh', '-c', 'cat /proc/net/tcp*']));
}

async function idles(container: string): Promise<boolean> {
  return IDLE_PROCESS.test(await dockerQuietly(['top', container, '-o', 'pid,args']));
}
