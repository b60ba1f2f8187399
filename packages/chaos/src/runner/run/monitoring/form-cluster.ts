import { ChaosError, describeClientError, messageOf } from '../../../errors.ts';
import { withDeadline } from '../../../util/deadline.ts';
import { formatDuration } from '../../../util/temporal.ts';
import { endpointOf, peerPortsOf } from '../../environment/endpoint.ts';
import type { Environment, NodeAddress } from '../../environment/environment.ts';
import { wordsOf } from '../../environment/node-actions.ts';
import type { RunningNode } from '../../environment/system.ts';
import { awaitStart } from './await-start.ts';

/** Calls the system's `form` once all nodes listen. Throws `environment_failed` if it fails, and `no_answer` if it hangs. */
export async function formCluster(
  environment: Environment,
  withinMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { system } = environment;
  if (system.form === undefined) return;
  // A node may not answer `status` until it belongs to a cluster.
  await awaitStart(
    Object.create(environment, { system: { value: { ...system, hasStatus: false } } }) as Environment,
    withinMs,
    [signal],
  );
  const nodes = environment.nodes.map((node) => runningNode(environment, node));
  let deadline: AbortSignal | undefined;
  try {
    signal.throwIfAborted();
    await withDeadline(withinMs, signal, async (late) => await system.form?.(nodes, (deadline = late)));
  } catch (cause) {
    if (signal.aborted) return;
    if (deadline?.aborted === true)
      throw new ChaosError(
        'no_answer',
        `system.form() did not return within ${formatDuration(withinMs)}; if it needs longer, raise startTimeoutMs`,
      );
    throw new ChaosError('environment_failed', `system.form() failed: ${describeClientError(cause)}`, {
      cause,
    });
  }
}

function runningNode(environment: Environment, node: NodeAddress): RunningNode {
  const endpoint = endpointOf(node);
  return {
    ...endpoint,
    peerPorts: peerPortsOf(endpoint, environment.routes),
    run: async (argv, options) => {
      if (environment.actions === undefined)
        throw new ChaosError('environment_unavailable', 'this environment cannot run programs on its nodes');
      return await environment
        .actions(node.id)
        .run(wordsOf(argv), options)
        .catch((cause: unknown) => {
          throw new ChaosError('environment_failed', `on ${node.id}, ${messageOf(cause)}`, { cause });
        });
    },
  };
}
