import type { PlantedBug } from './planted-bug.ts';

const MIRROR = 'client/src/recipes/mirror.ts';

const BUGS: readonly Pick<PlantedBug, 'id' | 'what' | 'edits'>[] = [
  {
    id: 'mirror-shows-half-a-transaction',
    what: 'a mirror applies and announces the changes of a revision one by one',
    edits: [
      {
        file: 'client/src/keys/watch.ts',
        find: 'yield { revision: changed, events };',
        replace: 'for (const event of events) yield { revision: changed, events: [event] };',
      },
    ],
  },
  {
    id: 'mirror-keeps-deleted-keys',
    what: 'a mirror that reads its keys anew keeps those that are gone',
    edits: [
      { file: 'client/src/recipes/mirror-copy.ts', find: 'new Map(this.#items)', replace: 'new Map()' },
    ],
  },
  {
    id: 'mirror-current-when-behind',
    what: 'a mirror is current as long as the leader answers, however far its watch is behind',
    edits: [
      {
        file: 'client/src/recipes/mirror-freshness.ts',
        find: 'sample.revision <= revision',
        replace: 'true',
      },
    ],
  },
  {
    id: 'mirror-never-reloads',
    what: 'a mirror does not read its keys anew after a restore or a compaction',
    edits: [{ file: MIRROR, find: 'if (!isLoaded)', replace: 'if (false)' }],
  },
];

/** Bugs of the client library's mirror. */
export const MIRROR_BUGS: readonly PlantedBug[] = BUGS.map((bug) => ({
  ...bug,
  precedent: 'hand-written caches over a watch',
  needsFeatures: true,
}));
