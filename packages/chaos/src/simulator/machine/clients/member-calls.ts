import { ReplicaError, type CallOptions } from '@seaworthy/replica';
import { whyNotJson } from '@seaworthy/replica/internal';

import type { Scheduler } from '../../engine/world/scheduler.ts';
import type { SimulatedNode } from '../../engine/world/simulated-node.ts';
import type { ReplicaProcess } from '../machine-world.ts';

/**
 * Makes a call in the process that runs on `node`. If the process ends first, the call is aborted. The replica then
 * reports for itself whether the command may have been executed, and under which id.
 */
export function callMember<Value>(
  { node, scheduler }: { readonly node: SimulatedNode<ReplicaProcess>; readonly scheduler: Scheduler },
  options: CallOptions | undefined,
  call: (process: ReplicaProcess, signal: AbortSignal) => Promise<Value>,
): Promise<Value> {
  const { process, loop } = node;
  if (process === null) return Promise.reject(notRunning(node.host));
  const controller = new AbortController();
  const own = options?.signal;
  // If the caller passed something other than a signal, pass it on so that the replica rejects it.
  const signal =
    own instanceof AbortSignal ? AbortSignal.any([own, controller.signal]) : (own ?? controller.signal);
  return new Promise<Value>((resolve, reject) => {
    const onEnd = (): void => {
      controller.abort();
      // This ends a call that had not begun, or that ignores the signal.
      scheduler.schedule(0, () => reject(notRunning(node.host)));
    };
    process.onEnd.add(onEnd);
    loop.dispatch('client', () => {
      call(process, signal)
        .then(resolve, (error: Error) =>
          reject(controller.signal.aborted && codeOf(error) === 'aborted' ? notRunning(node.host) : error),
        )
        .finally(() => process.onEnd.delete(onEnd))
        .catch(reject);
    });
  });
}

/**
 * A replica copies a command when it receives the call, but a paused process receives the call late, so the copy is
 * made here. A malformed command is passed on for the replica to refuse.
 */
export function copyOfCommand(command: unknown): unknown {
  if (command instanceof Uint8Array) return Uint8Array.from(command);
  return whyNotJson(command, 'command') === null ? JSON.parse(JSON.stringify(command)) : command;
}

export function notRunning(host: string): ReplicaError {
  return new ReplicaError('stopped', `${host} is not running`);
}

/** The code of a replica's error; undefined for anything else. */
export function codeOf(thrown: unknown): string | undefined {
  return thrown instanceof Error && thrown.name === 'ReplicaError'
    ? (thrown as ReplicaError).code
    : undefined;
}
