import { randomUUID } from 'node:crypto';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { poll } from '../../../../util/retry.ts';
import { removeAtExit } from '../../process/cleanup/remove-at-exit.ts';
import { docker } from './docker-cli.ts';
import { labelFlags, removeRun } from './labels.ts';
import { createNetwork } from './networks.ts';

const PORT = 7400;
const SERVER = `process.on('SIGTERM', () => process.exit());
net.createServer((socket) => socket.on('error', () => {}).end(process.argv[1])).listen(${PORT}, '0.0.0.0');`;
/** Exits when the server listens. */
const AWAIT_SERVER = `(function ask() {
  net.connect(${PORT}, '127.0.0.1', () => process.exit()).on('error', () => setTimeout(ask, 50));
})();`;
const PULL_MS = 600_000;
/** Most servers answer within this time, which saves a `docker exec`. */
const START_MS = 1000;
/** An engine in a virtual machine may look for new ports to forward only every few seconds. */
export const FORWARD_MS = 5000;
const RETRY_MS = 50;

/** The values of DOCKER_HOST that have passed the check. */
const checked = new Set<string | undefined>();

/**
 * Throws `environment_unavailable` unless the engine can run a container of `image`, and this process can reach that
 * container at the free port `hostPort`. Access to the engine's socket guarantees neither. The image must contain
 * Node.js.
 */
export async function checkEngine(image: string, hostPort: number): Promise<void> {
  await checkPorts(() =>
    inProbeRun((runId) =>
      probe(runId, image, hostPort).catch((cause: unknown) => {
        const reason = messageOf(cause).replace(/\s*\n\s*/g, ' ');
        const message = `the engine cannot run Node.js in the image ${image} (${reason})`;
        throw new ChaosError('environment_unavailable', message, { cause });
      }),
    ),
  );
}

/**
 * Throws `environment_unavailable` unless `reaches` reports that it could connect to a published port. Once an engine
 * has passed, it is not checked again.
 */
export async function checkPorts(reaches: () => Promise<boolean>): Promise<void> {
  const engine = process.env['DOCKER_HOST'];
  if (checked.has(engine)) return;
  if (!(await reaches()))
    throw new ChaosError(
      'environment_unavailable',
      "the ports that the Docker engine publishes cannot be reached at 127.0.0.1 from here (to use containers, run on the engine's machine; a dev container needs --network=host or an engine of its own)",
    );
  checked.add(engine);
}

/**
 * Returns the reason why the engine cannot mount these paths of this computer, or undefined if it can. The check uses
 * `--mount`, because `--volume` would create empty folders instead of failing.
 */
export async function mountObstacle(image: string, ...paths: readonly string[]): Promise<string | undefined> {
  const mounts = paths.map(
    (path, at) => `--mount=type=bind,readonly,target=/mnt/${at},"source=${path.replaceAll('"', '""')}"`,
  );
  return await inProbeRun((runId) =>
    docker(['create', ...labelFlags(runId), '--network', 'none', ...mounts, image, 'true'], {
      timeoutMs: PULL_MS,
    }),
  ).then(() => undefined, messageOf);
}

/** Runs `work` with a temporary run id, and then removes everything that carries the labels of that run. */
async function inProbeRun<Result>(work: (runId: string) => Promise<Result>): Promise<Result> {
  const runId = `probe-${randomUUID().slice(0, 8)}`;
  const cancelRemoval = removeAtExit({ kind: 'containers', runId });
  // After a failure, the removal is repeated at exit.
  return await work(runId).finally(() => removeRun(runId).then(cancelRemoval, () => undefined));
}

async function probe(runId: string, image: string, hostPort: number): Promise<boolean> {
  const name = `seaworthy-${runId}`;
  await createNetwork(name, runId, []);
  await docker(
    [
      ...['run', '--detach', '--name', name, ...labelFlags(runId), '--no-healthcheck'],
      ...['--network', name, '--publish', `127.0.0.1:${hostPort}:${PORT}`, '--env', 'NODE_OPTIONS='],
      ...['--entrypoint', 'node', image, '-e', SERVER, runId],
    ],
    { timeoutMs: PULL_MS },
  );
  if (await answers(hostPort, runId, START_MS)) return true;
  await docker(['exec', name, 'node', '-e', AWAIT_SERVER]);
  return await answers(hostPort, runId, FORWARD_MS);
}

async function answers(port: number, expected: string, withinMs: number): Promise<boolean> {
  const isAnswered = async (): Promise<boolean> => {
    const socket = connect({ host: '127.0.0.1', port, signal: AbortSignal.timeout(withinMs) });
    return (await text(socket).catch(() => '')) === expected;
  };
  return (await poll(isAnswered, { timeoutMs: withinMs, intervalMs: RETRY_MS })) ?? false;
}
