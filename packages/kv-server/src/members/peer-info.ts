import type { NodeId, RaftView } from '@seaworthy/core';

import { VERSION } from '../version.ts';
import type { Search } from './bootstrap.ts';
import { membersOf } from './member-reconciler.ts';
import type { Place } from './member-record.ts';
import type { Whereabouts } from './peer-addresses.ts';
import type { Who } from './peer-requests.ts';

export interface Introduced {
  readonly name: string;
  readonly life: string;
  readonly address: string;
  readonly place: Place | null;
  /** Undefined before Raft runs. */
  readonly view: RaftView | undefined;
  readonly search: Search | null;
  readonly whereabouts: Whereabouts;
}

/** What a node says of itself to others, be they members or not. */
export function introduce({ name, life, address, place, view, search, whereabouts }: Introduced): Who {
  const isCommitted = view !== undefined && view.configurationIndex <= view.commit;
  const members = isCommitted ? membersOf(view.configuration) : [];
  return {
    name: name as NodeId,
    life,
    release: VERSION,
    address,
    place:
      place === null
        ? null
        : { id: place.id, identity: place.identity, founders: place.founders, removed: place.removed },
    party: search?.party ?? null,
    sees: search?.sees ?? {},
    members:
      view === undefined || members.length === 0
        ? null
        : {
            index: view.configurationIndex,
            addresses: Object.fromEntries(
              members.map((id) => [id, id === view.id ? address : whereabouts.find(id, view.configuration)]),
            ),
          },
    leader: view?.leader ?? null,
  };
}
