import { setTimeout as delay } from 'node:timers/promises';

import { ChaosError } from '../../../../../errors.ts';
import { poll } from '../../../../../util/retry.ts';
import { readContainerLog } from '../../../process/exits/container-exits.ts';
import { containerState, isStopped, type ContainerState } from '../../container-state.ts';
import type { ServiceContainer } from '../model/compose-model.ts';
import type { ComposeNode } from '../nodes/compose-node.ts';
import type { Patience } from './guessed-ports.ts';
import { IdleWatch } from './idle-watch.ts';

const LISTEN_MS = 60_000;
const POLL_MS = 250;
/**
 * The engine doubles its delay from 100 ms, so this many restarts take six seconds, which gives a peer time to start.
 */
const MAX_RESTARTS = 6;
const RESTART_MS = 3000;

type Outcome = 'listens' | 'runs' | 'finished';

export interface AwaitedNode {
  readonly node: ComposeNode;
  readonly port: number;
  /**
   * Whether the compose file gives the node a health check. A check that only the image defines may not suit the
   * command in the file.
   */
  readonly hasHealthCheck: boolean;
  /** Whether the node may be a one-time job, in which case an exit with code 0 is not a failure. */
  readonly mayFinish: boolean;
  /**
   * Set if the port is a guess. The function returns how long to wait for the port, or undefined while the runner must
   * keep waiting.
   */
  readonly patience?: (() => Patience | undefined) | undefined;
}

/**
 * Waits until the node listens and its health check has a result. Resolves with `runs` if the runner has given up
 * waiting for a guessed port. Throws `environment_failed` if the node exits, or never listens on a port that was not
 * given up.
 */
export async function awaitStart(
  { node, port, hasHealthCheck, mayFinish, patience }: AwaitedNode,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const begin = performance.now();
  const idle = new IdleWatch(node.container.name);
  const check = async (): Promise<Outcome | undefined> => {
    signal.throwIfAborted();
    const state = await node.refresh();
    if (mayFinish && isStopped(state) && state.exitCode === 0) return 'finished';
    if (!state.runs && (state.restarts >= MAX_RESTARTS || (await staysDown(node.container.name, state))))
      throw new ChaosError('environment_failed', await describeExit(node.id, node.container.name, state));
    // The compose file sets the time that a health check may take.
    if (hasHealthCheck && state.health === 'starting' && !state.isRestarting) return undefined;
    if (await node.listens()) return 'listens';
    const waitedMs = performance.now() - begin;
    const limits = patience?.();
    if (limits !== undefined && state.runs)
      return waitedMs >= limits.mostMs || (await idle.idleMs()) >= limits.idleMs ? 'runs' : undefined;
    if (waitedMs <= LISTEN_MS) return undefined;
    throw new ChaosError(
      'environment_failed',
      `${node.id} does not listen on port ${port} after ${LISTEN_MS / 1000} s; if clients use another port, name it with --port, or, if the nodes' ports differ, leave the system's ports empty`,
    );
  };
  return await poll(check, { timeoutMs: Infinity, intervalMs: POLL_MS });
}

/** Describes the first container that has failed and will not be restarted, if there is one. */
export async function findFailure(containers: readonly ServiceContainer[]): Promise<string | undefined> {
  const failures = containers.map(async ({ service, id }) => {
    const state = await containerState(id);
    return state.exitCode !== 0 && (await staysDown(id, state))
      ? await describeExit(service, id, state)
      : undefined;
  });
  return (await Promise.all(failures)).find((failure) => failure !== undefined);
}

/** Whether the container has exited with code 0, and its restart policy does not start it again. */
export async function hasSucceeded(container: string): Promise<boolean> {
  const state = await containerState(container);
  return state.exitCode === 0 && (await staysDown(container, state));
}

/** Podman reports a container as stopped until its restart policy has started it again. */
async function staysDown(container: string, state: ContainerState): Promise<boolean> {
  if (!isStopped(state) || !state.hasRestartPolicy) return isStopped(state);
  await delay(RESTART_MS);
  return (await containerState(container)).startedAt === state.startedAt;
}

async function describeExit(service: string, container: string, state: ContainerState): Promise<string> {
  const output = await readContainerLog(container);
  const quoted = output.map((line) => `\n  ${line.slice(0, 300).replace(/\p{Cc}/gu, '')}`);
  const times = state.restarts > 0 ? ` after ${state.restarts} restarts` : '';
  const printed = quoted.length === 0 ? ', and printed nothing' : `. Its output ends with:${quoted.join('')}`;
  return `the container of ${service} exited with code ${state.exitCode}${times}${printed}`;
}
