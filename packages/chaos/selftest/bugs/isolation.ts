import type { Edit } from '../planting/bug.ts';
import type { PlantedBug } from './planted-bug.ts';

const DRAFT = 'client/src/keys/draft.ts';
const GUARDED = 'const conditions = [...this.#read.values()].map(';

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
      find: GUARDED,
      replace:
        'const conditions = [...this.#read.values()].filter(({ key }) => this.#written.has(this.#nameOf(key))).map(',
    },
  ),
  bug(
    'absent-keys-unguarded',
    'a transaction function does not check that a missing key is still missing',
    'PostgreSQL 12.3, G2-item on freshly inserted rows',
    {
      file: DRAFT,
      find: GUARDED,
      replace: 'const conditions = [...this.#read.values()].filter(({ found }) => found !== null).map(',
    },
  ),
  bug(
    'reads-without-snapshot',
    'each read of a transaction function sees the latest revision, which no commit checks if it only reads',
    'MongoDB 4.2.6, read skew',
    { file: DRAFT, find: 'revision: this.#revision ?? 0 }] };', replace: 'revision: 0 }] };' },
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
