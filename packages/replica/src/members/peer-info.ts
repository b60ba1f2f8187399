import type { NodeId, RaftView } from '@seaworthy/core';

import type { Bootstrap } from './bootstrap.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberIdentity } from './member-record.ts';
import type { PeerAddresses } from './peer-addresses.ts';
import type { PeerInfo } from './peer-requests.ts';

export interface PeerInfoSources {
  readonly name: string;
  readonly release: string;
  readonly directoryId: string;
  readonly address: string;
  readonly memberIdentity: MemberIdentity | null;
  /** Undefined before Raft runs. */
  readonly view: RaftView | undefined;
  readonly bootstrap: Bootstrap | null;
  readonly peerAddresses: PeerAddresses;
}

/** A node's answer to the `who` request of a member or any other node. */
export function peerInfoOf({
  name,
  release,
  directoryId,
  address,
  memberIdentity,
  view,
  bootstrap,
  peerAddresses,
}: PeerInfoSources): PeerInfo {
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
    leader: view?.leader ?? null,
  };
}
