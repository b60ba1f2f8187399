import type { LogPosition, NodeId, NodeInspection } from '@seaworthy/core';

import type { LogState } from './acknowledged.ts';
import type { Bootstrap } from './bootstrap.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberIdentity } from './member-record.ts';
import type { PeerAddresses } from './peer-addresses.ts';
import type { PeerInfo } from './peer-requests.ts';

export interface PeerInfoSources {
  readonly name: string;
  readonly release: string;
  readonly stateMemory?: number | undefined;
  readonly directoryId: string;
  readonly address: string;
  readonly memberIdentity: MemberIdentity | null;
  /** Undefined before Raft runs. */
  readonly node: NodeInspection | undefined;
  /** The log state at startup. */
  readonly logState: LogState | undefined;
  readonly isCaughtUp: boolean;
  readonly isStopping: boolean;
  readonly bootstrap: Bootstrap | null;
  readonly peerAddresses: PeerAddresses;
}

/** A node's answer to a `who` request, which members and other nodes may send. */
export function peerInfoOf({
  name,
  release,
  stateMemory,
  directoryId,
  address,
  memberIdentity,
  node,
  logState,
  isCaughtUp,
  isStopping,
  bootstrap,
  peerAddresses,
}: PeerInfoSources): PeerInfo {
  const view = node?.view;
  const leader = view?.leader ?? null;
  const isCommitted = view !== undefined && view.configurationIndex <= view.commit;
  const members = isCommitted ? membersOf(view.configuration) : [];
  return {
    name: name as NodeId,
    life: directoryId,
    release,
    address,
    place:
      memberIdentity === null
        ? null
        : {
            id: memberIdentity.id,
            identity: memberIdentity.identity,
            founders: memberIdentity.founders,
            removed: memberIdentity.removed,
            succeeds: memberIdentity.succeeds,
          },
    party: bootstrap?.party ?? null,
    sees: bootstrap?.sees ?? {},
    members:
      view === undefined || members.length === 0
        ? null
        : {
            index: view.configurationIndex,
            addresses: Object.fromEntries(
              members.map((id) => [
                id,
                id === view.id ? address : peerAddresses.find(id, view.configuration),
              ]),
            ),
          },
    leader,
    log: endOfLog(node, logState),
    state: isStopping ? 'stopping' : isCaughtUp && leader !== null ? 'ready' : 'waiting',
    ...(stateMemory === undefined ? {} : { stateMemory }),
  };
}

/** The last entry of a node's log; undefined if some of the log was lost to damage. */
export function endOfLog(
  node: NodeInspection | undefined,
  atStart: LogState | undefined,
): LogPosition | undefined {
  if (node === undefined)
    return atStart && ({ term: atStart.lastTerm, index: atStart.lastIndex } as LogPosition);
  const { last, lost } = node.view;
  return lost === null ? ({ term: node.termAt(last) ?? 0, index: last } as LogPosition) : undefined;
}
