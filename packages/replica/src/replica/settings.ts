import { nodeId, systemClock, systemRandom } from '@seaworthy/core';

import type { AnyStateMachine } from '../machine/types.ts';
import { DEFAULT_SCRUB_EVERY_MS, type MemberOptions } from '../node/member-options.ts';
import { EventSink } from './event-sink.ts';
import type { ReplicaOptions } from './types.ts';

/**
 * The prefix of a replica's cluster id on disk and on the wire. It makes the storage refuse a directory of the
 * key-value server, or of a program that uses `startNode`, before anything is changed. It also makes the transport
 * refuse their nodes.
 */
export const CLUSTER_ID_PREFIX = 'replica:';
export const DEFAULT_CLUSTER_ID = 'default';
export const DEFAULT_ELECTION_TIMEOUT_MS = 500;

/** The validated options of a replica, together with the settings that only the simulator uses. */
export interface ReplicaSettings<Machine extends AnyStateMachine>
  extends
    Partial<Omit<MemberOptions, 'id' | 'dataDirectory' | 'onWarning'>>,
    Pick<
      ReplicaOptions<Machine>,
      'dataDirectory' | 'stateMachine' | 'onEvent' | 'compareEveryMs' | 'replay'
    > {
  readonly nodeId: string;
  /** Called when the replica cannot continue. */
  readonly onFailure?: (error: Error) => void;
}

/** The options of a replica's member, with all defaults filled in. */
export function memberOptionsOf<Machine extends AnyStateMachine>(
  settings: ReplicaSettings<Machine>,
  listeners: Required<Pick<MemberOptions, 'onWarning' | 'onRemoved'>>,
): MemberOptions {
  return {
    listenPeers: { host: '127.0.0.1', port: 0 },
    secret: null,
    joinAs: 'voter',
    waitToBeAdded: false,
    peerDetectionMs: 0,
    scrubEveryMs: DEFAULT_SCRUB_EVERY_MS,
    clock: systemClock,
    random: systemRandom,
    ...settings,
    ...listeners,
    id: nodeId(settings.nodeId),
    clusterId: CLUSTER_ID_PREFIX + (settings.clusterId ?? DEFAULT_CLUSTER_ID),
  };
}

/** As {@link memberOptionsOf}, for work on the directory while no replica exists. */
export function memberOptionsBeforeStart<Machine extends AnyStateMachine>(
  settings: ReplicaSettings<Machine>,
): MemberOptions {
  const events = new EventSink(settings.nodeId, settings.onEvent);
  return memberOptionsOf(settings, {
    onWarning: ({ code, message }) => events.emit({ type: 'warning', code, message }),
    onRemoved: () => undefined,
  });
}
