import type { AnyStateMachine } from '../machine/types.ts';
import { isAlone } from '../node/membership-options.ts';
import { openDirectory } from '../node/open-directory.ts';
import { checkOptions } from './check-options.ts';
import { LocalReplica } from './local-replica.ts';
import type { FailedReplay } from './postponed-replay.ts';
import { ReplayMonitor } from './replay-monitor.ts';
import { memberOptionsBeforeStart, type ReplicaSettings } from './settings.ts';
import { withRemedy } from './storage-remedies.ts';
import type { Replica, ReplicaOptions } from './types.ts';

/**
 * Starts one member of a replicated state machine. The same call serves the first start, a restart, joining a running
 * cluster, and the return after a lost disk.
 *
 * Resolves once the directory is open and the member listens; the others may start later. Rejects with a `ReplicaError`,
 * `StorageError`, `TransportError` or `MembershipError`, and nothing stays open then.
 */
export async function startReplica<Machine extends AnyStateMachine>(
  options: ReplicaOptions<Machine>,
): Promise<Replica<Machine>> {
  const monitor = new ReplayMonitor();
  try {
    const settings = checkOptions(options);
    const first = await (typeof settings.stateMachine === 'function' ? openLocked(settings) : open(settings));
    // The program may look at its state machine as soon as it has the replica.
    const failed = await first.tryReplay(monitor);
    if (failed === null) return first;
    // Or the state machine needs what the program sets up next. Only trying can tell the two kinds of program apart.
    const second = await open({ ...settings, stateMachine: first.stateMachine }, failed);
    // What the first replay and the reset have begun may still fail.
    await monitor.settled();
    void second.replayLater(failed.error);
    return second;
  } catch (cause) {
    throw withRemedy(cause);
  } finally {
    monitor.stop();
  }
}

async function open<Machine extends AnyStateMachine>(
  settings: ReplicaSettings<Machine>,
  failed?: FailedReplay,
): Promise<LocalReplica<Machine>> {
  const replica = new LocalReplica(settings, failed);
  await replica.open();
  return replica;
}

/** Locks the directory before the machine is made: a second start by mistake must not touch the files of a running one. */
async function openLocked<Machine extends AnyStateMachine>(
  settings: ReplicaSettings<Machine>,
): Promise<LocalReplica<Machine>> {
  const options = memberOptionsBeforeStart(settings);
  const storage = await openDirectory(options, !isAlone(options));
  try {
    return await open({ ...settings, openStorage: () => Promise.resolve(storage) });
  } catch (error) {
    await storage.close().catch(() => undefined);
    throw error;
  }
}
