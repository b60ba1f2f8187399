import type { Edit } from '../planting/bug.ts';
import type { PlantedBug } from './planted-bug.ts';

const DRAFT = 'client/src/keys/draft.ts';
const READ_SET = 'client/src/keys/read-set.ts';

function bug(id: string, what: string, precedent: string, edit: Edit): PlantedBug {
  return { id, what, precedent, edits: [edit], needsTransactions: true };
}

/** Bugs of the client library that break the isolation of transactions, while the store answers each request rightly. */
export const ISOLATION_BUGS: readonly PlantedBug[] = [
  bug(
    'only-writes-guarded',
    'a transaction function checks only the keys that it also writes',
    'write skew under snapshot isolation',
    {
      file: DRAFT,
      find: 'this.#reads.conditions(revision);',
      replace:
        'this.#reads.conditions(revision).filter(({ range }) => range.end !== null || this.#writes.has(binaryString(range.key)));',
    },
  ),
  bug(
    'absent-keys-unguarded',
    'a transaction function does not check that a missing key is still missing',
    'PostgreSQL 12.3, G2-item on freshly inserted rows',
    {
      file: DRAFT,
      find: 'this.#reads.addKey(whole, found?.modRevision ?? 0);',
      replace: 'if (found !== null) this.#reads.addKey(whole, found.modRevision);',
    },
  ),
  bug(
    'ranges-unguarded',
    'a transaction function checks the keys that it has listed, but not that the range has no new ones',
    'phantoms under repeatable read',
    {
      file: READ_SET,
      find: 'for (const range of this.ranges.values())',
      replace: 'for (const range of [...this.ranges.values()].slice(0, 0))',
    },
  ),
  bug(
    'reads-without-snapshot',
    'each read of a transaction function sees the latest revision, which no commit checks if it only reads',
    'MongoDB 4.2.6, read skew',
    { file: DRAFT, find: '...read, revision: this.#revision ?? 0 };', replace: '...read, revision: 0 };' },
  ),
  bug(
    'read-only-plans-local',
    'a plan that only reads is answered from the state of one server',
    'etcd before 3.0, stale reads',
    {
      file: 'client/src/keys/keyspace.ts',
      find: '? backend.query(body, options)',
      replace: "? backend.query(body, { ...options, consistency: 'serializable' })",
    },
  ),
];
