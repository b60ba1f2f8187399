import { prefixRange } from './clients/etcd.mjs';
import { addKeys, addLeases, addUsers, addWatches, enableAccessControl } from './fill.mjs';
import { EXPIRY } from './jobs/expiry.mjs';
import { HISTORY } from './jobs/history.mjs';
import { MANY_WATCHES } from './jobs/watches.mjs';
import { WHOLE_STATE } from './jobs/whole-state.mjs';
import { ACCESS } from './rows/access.mjs';
import { LEASES } from './rows/leases.mjs';
import { LOCKS } from './rows/locks.mjs';
import { COMPACTION, MONITORING, WHOLE_STORE } from './rows/maintenance.mjs';
import { PAGES } from './rows/pages.mjs';
import { GETS, READS } from './rows/reads.mjs';
import { serial, variant } from './rows/row.mjs';
import { SCENES } from './rows/scenes.mjs';
import { WATCHES } from './rows/watches.mjs';
import { PUTS, WRITES } from './rows/writes.mjs';

/** etcd rebuilds the permissions of all users whenever one changes, so adding more users would take too long. */
const MAX_ETCD_USERS = 1000;

/**
 * Each stage adds another kind of data to the servers. The first stage in which the cost of an operation grows
 * therefore points to the cause.
 */
const STAGES = [
  { setUp: addKeys, rows: [...READS, ...PAGES, ...WRITES] },
  { setUp: addLeases, rows: [...variant(PUTS, 'beside leases'), ...LEASES] },
  {
    setUp: (server) => addWatches(server, (key) => ({ key: Buffer.from(key) })),
    rows: variant(PUTS, 'beside idle watches on keys'),
  },
  {
    setUp: (server) => addWatches(server, prefixRange),
    rows: [...variant(PUTS, 'beside idle watches on prefixes'), ...serial(WATCHES), ...LOCKS],
  },
  {
    setUp: addUsers,
    rows: [...MONITORING, ...serial(COMPACTION), ...WHOLE_STORE],
    suitsEtcd: ({ users }) => users <= MAX_ETCD_USERS,
  },
  {
    setUp: enableAccessControl,
    rows: [
      ...variant([...GETS, ...PUTS], 'with access control', (server) => ({ ...server, ...server.user })),
      ...serial(ACCESS),
    ],
  },
];

/** Large commands and background tasks. They consume the data that they work on. */
const JOBS = [...HISTORY, ...EXPIRY, ...WHOLE_STATE, ...MANY_WATCHES].map((job) => ({
  ...job,
  name: `job: ${job.name}`,
}));

/**
 * Selects the jobs, scenes and rows whose names contain one of the texts. The rows are grouped by stage, and all stages up to
 * the last selected row are included.
 */
export function select(texts = ['']) {
  const isSelected = ({ name }) => texts.some((text) => name.includes(text));
  const narrow = (stage) => ({ ...stage, rows: stage.rows.filter(isSelected) });
  const stages = STAGES.map(narrow);
  const scenes = SCENES.map(narrow).filter(({ rows }) => rows.length > 0);
  const last = stages.findLastIndex(({ rows }) => rows.length > 0);
  const jobs = JOBS.filter(isSelected);
  if (last === -1 && scenes.length + jobs.length === 0)
    throw new RangeError(`--only: no row has ${texts.join(' or ')} in its name`);
  return { stages: stages.slice(0, last + 1), scenes, jobs };
}
