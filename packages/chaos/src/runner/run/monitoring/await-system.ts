import { ChaosError } from '../../../errors.ts';
import type { Environment } from '../../environment/environment.ts';
import { servicesOf } from '../../nemesis/planning/services-of.ts';
import type { Progress } from '../output/progress.ts';
import { awaitNodes, type AbsentNode } from './await-nodes.ts';
import { awaitFirstLeader, awaitStart, quoteLog } from './await-start.ts';
import type { ClusterMonitor } from './cluster-monitor.ts';

interface StartParts {
  readonly monitor: ClusterMonitor;
  readonly progress: Progress;
  readonly timeoutMs: number;
  readonly interrupted: AbortSignal;
  /** Aborted by a mistake in the system's functions. */
  readonly misuse: AbortSignal;
}

/**
 * Waits until the nodes of a run answer and have a leader. Returns the nodes that never came up, or undefined if the
 * wait was interrupted.
 */
export async function awaitSystem(
  environment: Environment,
  parts: StartParts,
): Promise<AbsentNode[] | undefined> {
  const { monitor, progress, timeoutMs, interrupted, misuse } = parts;
  await awaitStart(environment, timeoutMs, [interrupted, misuse]);
  misuse.throwIfAborted();
  if (interrupted.aborted) return undefined;
  const hasLeader = environment.system.leadership !== 'none';
  if (hasLeader) progress.awaits('a leader');
  const leader = hasLeader ? await awaitFirstLeader(environment, monitor, timeoutMs, parts) : undefined;
  if (hasLeader && leader === undefined) return undefined;
  const absent = await awaitNodes(environment, timeoutMs, interrupted);
  const [first] = absent;
  if (first !== undefined && !hasLeader && absent.length === environment.nodes.length)
    throw new ChaosError(
      'environment_failed',
      `no node came up; ${first.node}: ${first.why}; ${await quoteLog(environment, first.node)}`,
    );
  for (const { node, why } of absent) progress.print(`${node} never came up: ${why}.`);
  const running = environment.nodes.length - absent.length;
  const leads =
    leader === undefined
      ? ''
      : `; ${leader.node} is the leader${leader.term > 0 ? ` in term ${leader.term}` : ''}`;
  const noun = servicesOf(environment)?.length === environment.nodes.length ? 'service' : 'node';
  progress.print(`${running} ${running === 1 ? `${noun} is` : `${noun}s are`} running${leads}.`);
  return absent;
}
