import type { AnyStateMachine } from '../machine/types.ts';
import { isAlone } from '../node/membership-options.ts';
import { openDirectory } from '../node/open-directory.ts';
import { checkOptions } from './check-options.ts';
import { LocalReplica } from './local-replica.ts';
import { memberOptionsBeforeStart, type ReplicaSettings } from './settings.ts';
import { withRemedy } from './storage-remedies.ts';
import type { Replica, ReplicaOptions } from './types.ts';

/**
 * Starts one member of a replicated state machine. The same call is used for the first start, for a restart, for
 * joining a running cluster, and for returning after the loss of a disk.
 *
 * Resolves once the directory is open and the member is listening. The other members may start later. Rejects with a
 * `ReplicaError`, `StorageError`, `TransportError` or `MembershipError`, in which case nothing is left open.
 */
export async function startReplica<Machine extends AnyStateMachine>(
  options: ReplicaOptions<Machine>,
): Promise<Replica<Machine>> {
  try {
    const settings = checkOptions(options);
    const replica = await (typeof settings.stateMachine === 'function'
      ? openLocked(settings)
      : open(settings));
    if (settings.replay === 'before') await replica.replayNow();
    else replica.replayAtFirstCall();
    return replica;
  } catch (cause) {
    throw withRemedy(cause);
  }
}

async function open<Machine extends AnyStateMachine>(
  settings: ReplicaSettings<Machine>,
): Promise<LocalReplica<Machine>> {
  const replica = new LocalReplica(settings);
  await replica.open();
  return replica;
}

/**
 * Locks the directory before the state machine is created, so that an accidental second start cannot touch the files of
 * a running member.
 */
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
