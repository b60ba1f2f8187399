import { once, setMaxListeners } from 'node:events';

import { ChaosError } from '../../../errors.ts';
import { poll } from '../../../util/retry.ts';
import type { Environment } from '../../environment/environment.ts';
import { lastLines, readLastLines } from '../../environment/process/exits/log-tail.ts';
import type { Leader } from '../../environment/role-poller.ts';
import { awaitNodes, findEnded, type AbsentNode } from './await-nodes.ts';
import type { ClusterMonitor } from './cluster-monitor.ts';

const POLL_MS = 100;

/**
 * Waits until all nodes of a system that declares `ports` are up. A node that exits or stays silent before any fault
 * indicates a mistake in the system's description. In that case, this function throws `environment_failed` with the
 * error from the node's log. Aborting any of `signals` ends the wait.
 */
export async function awaitStart(
  environment: Environment,
  withinMs: number,
  signals: readonly AbortSignal[],
): Promise<void> {
  const isAborted = (): boolean => signals.some(({ aborted }) => aborted);
  if (environment.system.ports === undefined || isAborted()) return;
  const done = new AbortController();
  // The wait for each node adds a listener to this signal.
  setMaxListeners(0, done.signal);
  for (const signal of signals) signal.addEventListener('abort', () => done.abort(), { signal: done.signal });
  const [absent] = await Promise.race([
    awaitNodes(environment, withinMs, done.signal),
    awaitEnded(environment, done.signal),
  ]).finally(() => done.abort());
  if (absent === undefined || isAborted()) return;
  const output = await quoteLog(environment, absent.node);
  throw new ChaosError('environment_failed', `${absent.node} did not come up: ${absent.why}; ${output}`);
}

/** Quotes the node's log, for the end of a message about a node that did not start. */
export async function quoteLog(environment: Environment, node: string): Promise<string> {
  const log = environment.logFile(node);
  // Some environments write the file only when they stop.
  const lines = (await environment.readLog?.(node).then(lastLines, () => undefined)) ?? readLastLines(log);
  return lines.length === 0 ? `see ${log}` : [`${log} ends with:`, ...lines].join('\n  ');
}

async function awaitEnded(environment: Environment, signal: AbortSignal): Promise<readonly AbsentNode[]> {
  let before: readonly string[] = [];
  const confirm = async (): Promise<AbsentNode[] | undefined> => {
    const ended = await findEnded(environment);
    // Require two consecutive observations, because one listing of the processes may miss a daemon while it forks.
    const confirmed = ended.filter(({ node }) => before.includes(node));
    before = ended.map(({ node }) => node);
    return confirmed.length > 0 ? confirmed : undefined;
  };
  return (await poll(confirm, { timeoutMs: Infinity, intervalMs: POLL_MS, signal })) ?? [];
}

/** Undefined if the run was interrupted. A mistake in `status` ends the wait at once. */
export async function awaitFirstLeader(
  environment: Environment,
  monitor: ClusterMonitor,
  timeoutMs: number,
  { interrupted, misuse }: { readonly interrupted: AbortSignal; readonly misuse: AbortSignal },
): Promise<Leader | undefined> {
  const mistaken = once(misuse, 'abort').then(() => undefined);
  const leader = await Promise.race([monitor.waitForLeader(timeoutMs, interrupted), mistaken]).catch(
    async (error: unknown) => {
      if (interrupted.aborted) return undefined;
      const ended = await findEnded(environment);
      if (ended.length === 0 || !(error instanceof ChaosError)) throw error;
      const details = ended.map(({ node, why }) => `; ${node}: ${why}`).join('');
      throw new ChaosError(
        error.code,
        `${error.message}${details}; ${await quoteLog(environment, ended[0]?.node ?? '')}`,
        { cause: error },
      );
    },
  );
  misuse.throwIfAborted();
  return leader;
}
