import type { PowerLoss } from '../../../environment/controls/disk/disks.ts';
import { awaitWrite } from '../../interface/await-write.ts';
import type { Fault, FaultContext, FaultState } from '../../interface/fault.ts';
import type { Evidence } from '../../interface/injection.ts';
import { diskFault, disksOf } from './disks-of.ts';
import { isRunning } from './node-state.ts';

/** How long a power loss waits for a write that it can destroy. */
const WRITE_MS = 1000;

export interface PowerCutState extends FaultState {
  /** Set by `start`, for each of `nodes`. */
  losses?: readonly (PowerLoss & { readonly ran: boolean })[];
}

/** The common part of the power losses: everything except the choice of the nodes. */
export const POWER_CUT: Omit<Fault<object, PowerCutState>, 'name' | 'plan' | 'adapt' | 'prepare'> = {
  ...diskFault('device'),
  effects: ['stops', 'loses-unsynced-data'],
  unsupported: (environment) =>
    environment.powerLossObstacle ?? diskFault('device').unsupported?.(environment),
  start,
  evidence,
  stop: async ({ nodes }, context) => {
    // The sync fails unless the disk has been mounted again. This ensures that a node never starts on the empty mount
    // point.
    await Promise.all(nodes.map((node) => disksOf(context).sync(node)));
    await Promise.all(nodes.map((node) => context.environment.restart(node)));
  },
};

/**
 * All nodes are paused before the first is killed, so that no node reacts to the death of another. The disks are shut
 * down last, so that no process sees an I/O error, and no sync is in flight.
 */
async function start(state: PowerCutState, context: FaultContext): Promise<void> {
  const { environment } = context;
  const onAll = async <Result>(act: (node: string) => Promise<Result>): Promise<Result[]> => {
    const results = state.nodes.map(act);
    await Promise.allSettled(results);
    return await Promise.all(results);
  };
  const ran = await onAll((node) => isRunning(context, node));
  // Wait for a fresh write. Listing the processes has blocked the clients, so a server that syncs a few times a second
  // would have no unsynced data to lose.
  if (context.run !== undefined) await awaitWrite(context.run, WRITE_MS);
  // Where a pause fails, the kill alone is still a power loss.
  await onAll((node) => environment.pause(node).catch(() => undefined));
  context.begins();
  await onAll((node) => environment.kill(node));
  const losses = await onAll((node) => disksOf(context).powerCycle(node));
  state.losses = losses.map((loss, index) => ({ ...loss, ran: ran[index] === true }));
}

function evidence({ nodes, losses = [] }: PowerCutState): Evidence {
  const sum = (field: 'files' | 'lostFiles' | 'lostBytes'): number =>
    losses.reduce((total, loss) => total + loss[field], 0);
  const measured = { files: sum('files'), lostFiles: sum('lostFiles'), lostBytes: sum('lostBytes') };
  const { files, lostFiles, lostBytes } = measured;
  const names = nodes.join(', ');
  if (!losses.some(({ ran }) => ran))
    return { status: 'indeterminate', reason: `${names} had no process to kill`, measured };
  // A system that keeps its data elsewhere would pass every power loss.
  if (files === 0)
    return { status: 'indeterminate', reason: `${names} had no file in the data directory`, measured };
  if (losses.every(({ isUnused }) => isUnused)) {
    const reason = `${names} had written nothing to the data directory since the first operation; the data may be elsewhere`;
    return { status: 'indeterminate', reason, measured };
  }
  const loss =
    lostFiles === 0
      ? `all ${files} files had been synced`
      : `${lostFiles} of ${files} files lost ${lostBytes} bytes that were not synced`;
  return {
    status: 'installed',
    evidence: `the processes of ${names} were killed and the page cache was discarded; ${loss}`,
    measured,
  };
}
