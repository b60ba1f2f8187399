import { setTimeout as delay } from 'node:timers/promises';

import { ChaosError } from '../../../../errors.ts';
import { poll } from '../../../../util/retry.ts';
import { containerState, isStopped, type ContainerState } from '../container-state.ts';
import { docker, lines } from '../docker/docker-cli.ts';
import type { ServiceContainer } from './compose-model.ts';
import type { ComposeNode } from './compose-node.ts';

const LISTEN_MS = 60_000;
const POLL_MS = 250;
/** The engine doubles its pause from 100 ms, so this many restarts take six seconds: time for a peer to come up. */
const MAX_RESTARTS = 6;
const RESTART_MS = 3000;
const QUOTED_LINES = 5;

export interface AwaitedNode {
  readonly node: ComposeNode;
  readonly port: number;
  /** Whether the compose file gives it a health check. That of an image may not suit the file's command. */
  readonly hasHealthCheck: boolean;
  /** Whether it may be a job that runs once, so that an exit with 0 is no failure. */
  readonly mayFinish: boolean;
}

/** Waits until the node listens, and its health check has a result. Throws `environment_failed` if it exits or never listens. */
export async function awaitStart(
  { node, port, hasHealthCheck, mayFinish }: AwaitedNode,
  signal: AbortSignal,
): Promise<void> {
  const end = performance.now() + LISTEN_MS;
  const hasStarted = async (): Promise<boolean> => {
    signal.throwIfAborted();
    const state = await node.refresh();
    if (mayFinish && isStopped(state) && state.exitCode === 0) return true;
    if (!state.runs && (state.restarts >= MAX_RESTARTS || (await staysDown(node.container.name, state))))
      throw new ChaosError('environment_failed', await describeExit(node.id, node.container.name, state));
    // The compose file sets the time that a health check may take.
    if (hasHealthCheck && state.health === 'starting' && !state.isRestarting) return false;
    if (await node.listens()) return true;
    if (performance.now() <= end) return false;
    throw new ChaosError(
      'environment_failed',
      `${node.id} does not listen on port ${port} after ${LISTEN_MS / 1000} s; if clients use another port, name it with --port, or, if the nodes' ports differ, leave the system's ports empty`,
    );
  };
  await poll(hasStarted, { timeoutMs: Infinity, intervalMs: POLL_MS });
}

/** A sentence about the first of the containers that has failed for good. */
export async function findFailure(containers: readonly ServiceContainer[]): Promise<string | undefined> {
  const failures = containers.map(async ({ service, id }) => {
    const state = await containerState(id);
    return state.exitCode !== 0 && (await staysDown(id, state))
      ? await describeExit(service, id, state)
      : undefined;
  });
  return (await Promise.all(failures)).find((failure) => failure !== undefined);
}

/** Whether the container has exited with 0, and its restart policy leaves it so. */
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
  const output = await docker(['logs', '--tail', String(QUOTED_LINES), container], { both: true });
  const quoted = lines(output).map((line) => `\n  ${line.slice(0, 300).replace(/\p{Cc}/gu, '')}`);
  const times = state.restarts > 0 ? ` after ${state.restarts} restarts` : '';
  const printed = quoted.length === 0 ? ', and printed nothing' : `. Its output ends with:${quoted.join('')}`;
  return `the container of ${service} exited with code ${state.exitCode}${times}${printed}`;
}
