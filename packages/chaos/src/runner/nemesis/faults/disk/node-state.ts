import { withDeadline } from '../../../../util/deadline.ts';
import { askStatus } from '../../../environment/ask-status.ts';
import type { FaultContext } from '../../interface/fault.ts';

const SETTLE_MS = 30_000;
const RESPONSE_TIMEOUT_MS = 2000;
const POLL_MS = 200;

/** Whether the node has a process. Returns true if the environment cannot list processes. */
export async function isRunning({ environment }: FaultContext, node: string): Promise<boolean> {
  const count = await environment.processes?.(node);
  return count === undefined || count.running + count.stopped > 0;
}

/** Waits until the node answers or has exited. A node that is starting or shutting down does neither for a while. */
export async function awaitOutcome(context: FaultContext, node: string): Promise<'up' | 'exited' | 'silent'> {
  const { environment, signal } = context;
  const address = environment.nodes.find(({ id }) => id === node);
  const end = performance.now() + SETTLE_MS;
  while (await isRunning(context, node)) {
    if (address === undefined || signal.aborted || performance.now() > end) return 'silent';
    try {
      await withDeadline(RESPONSE_TIMEOUT_MS, signal, (late) => askStatus(environment, address, late));
      return 'up';
    } catch {
      await context.wait(POLL_MS);
    }
  }
  return 'exited';
}

/** Starts a node again if a disk fault made it exit, as its supervisor would. */
export async function restartIfExited(context: FaultContext, node: string): Promise<void> {
  if ((await awaitOutcome(context, node)) === 'exited') await context.environment.restart(node);
}
