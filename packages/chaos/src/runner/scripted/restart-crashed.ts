import { ChaosError } from '../../errors.ts';
import { poll } from '../../util/retry.ts';
import { warn } from '../../util/unknown-names.ts';
import type { Environment } from '../environment/environment.ts';
import { awaitNodes, fateOf, type AbsentNode } from '../run/monitoring/await-nodes.ts';

const POLL_MS = 100;

/**
 * Waits until each of these nodes either answers or has exited, and restarts the nodes that have exited. A node that is
 * crashing may do neither for a while. Returns the nodes that were down. Throws `environment_failed` if a node keeps
 * running without answering.
 */
export async function restartCrashed(
  environment: Environment,
  ids: readonly string[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<string[]> {
  const wereDown = new Set<string>();
  let open = environment.nodes.filter(({ id }) => ids.includes(id));
  let silent: readonly AbsentNode[] = [];
  const isSilent = (id: string): boolean => silent.some(({ node }) => node === id);
  const look = async (): Promise<boolean> => {
    const counts = await Promise.all(
      open.map(async ({ id }) => await environment.processes?.(id).catch(() => undefined)),
    );
    // A restart does nothing until the environment has learnt of the exit.
    const fates = await Promise.all(open.map(({ id }) => fateOf(environment, id)));
    const ended = open.filter((_, at) => counts[at]?.running === 0 && fates[at]?.runs !== true);
    silent = await awaitNodes(environment, 0, signal, open);
    // A launcher may have left a server that is not among the node's processes.
    const exited = ended.filter(({ id }) => isSilent(id));
    silent = silent.filter(({ node }) => !exited.some(({ id }) => id === node));
    for (const { id } of exited) warn(`${id} has exited unexpectedly, and is being restarted`);
    // Restart the silent nodes whose processes cannot be listed. That is harmless, because a restart does nothing to a
    // running node.
    const unlisted = open.filter(({ id }, at) => counts[at] === undefined && isSilent(id));
    // Restart these nodes together, so that the environment can start them in the order of their dependencies.
    await Promise.all([...exited, ...unlisted].map(({ id }) => environment.restart(id)));
    open = open.filter(({ id }) => isSilent(id));
    for (const { id } of [...ended, ...open]) wereDown.add(id);
    return open.length === 0;
  };
  await poll(look, { timeoutMs, intervalMs: POLL_MS, signal });
  const [absent] = silent;
  if (absent === undefined || signal.aborted) return [...wereDown];
  throw new ChaosError('environment_failed', `${absent.node} did not come up: ${absent.why}`);
}
