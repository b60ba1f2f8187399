// Tests PostgreSQL with a synchronous streaming replica as local processes: node postgresql.mjs
// It needs the PostgreSQL client: npm install pg
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import {
  chooseEnvironment,
  exitCodeOf,
  planFaults,
  plannedNemesis,
  runExperiment,
  summarize,
} from '@seaworthy/chaos';
import pg from 'pg';

const DEBIAN = '/usr/lib/postgresql';
const programs = (existsSync(DEBIAN) ? readdirSync(DEBIAN) : [])
  .map((version) => join(DEBIAN, version, 'bin'))
  .findLast((folder) => existsSync(join(folder, 'postgres')));
if (programs === undefined) {
  console.error('PostgreSQL is missing. On Debian: apt-get install postgresql');
  process.exit(255);
}

// PostgreSQL refuses to run as root, and the user postgres may not reach the run's folder: the data go to a temporary one.
const data = mkdtempSync(join(tmpdir(), 'postgresql-'));
const isRoot = process.getuid() === 0;
if (isRoot) execFileSync('chown', ['postgres', data]);
const asUser = isRoot ? ['setpriv', '--reuid', 'postgres', '--regid', 'postgres', '--init-groups'] : [];

// n1 creates the database and n2 copies it, unless the node has done so before a kill.
const START = `
  cd "$DATA"
  if [ "$NODE" = n1 ]; then [ -d n1 ] || initdb --no-sync --auth trust --username postgres n1
  else until [ -d "$NODE" ] || pg_basebackup --no-sync --checkpoint fast -R -d "$PRIMARY" -D "$NODE"; do sleep 0.2; done
  fi
  exec postgres -D "$NODE" -h 127.0.0.1 -p "$PORT" -k '' -c synchronous_standby_names='*' \\
    -c wal_retrieve_retry_interval=200 -c dynamic_shared_memory_type=mmap`;

// PostgreSQL has one port for clients and replicas. It listens on the peers' port, to which the runner's links lead.
const ports = new Map();
let primaryUrl;

/** Runs one statement on a connection of its own. */
async function query(clientUrl, timeoutMs, text, values) {
  const limits = { connectionTimeoutMillis: timeoutMs, query_timeout: timeoutMs };
  const client = new pg.Client({
    host: '127.0.0.1',
    port: ports.get(clientUrl),
    user: 'postgres',
    ...limits,
  });
  // A broken connection also rejects the query.
  client.on('error', () => {});
  try {
    await client.connect();
    return await client.query(text, values);
  } finally {
    void client.end();
  }
}

const system = {
  name: 'postgresql',
  electionTimeoutMs: 1000,
  runtime: 'native',
  command({ id, clientUrl, listenPeers, peers }) {
    const PORT = listenPeers.split(':')[1];
    ports.set(clientUrl, Number(PORT));
    if (id === 'n1') primaryUrl = clientUrl;
    const [PATH, PRIMARY] = [`${programs}:${process.env.PATH}`, `postgresql://postgres@${peers.get('n1')}`];
    return { argv: [...asUser, 'sh', '-ec', START], env: { PATH, PRIMARY, PORT, NODE: id, DATA: data } };
  },
  async status(clientUrl) {
    const { rows } = await query(clientUrl, 2000, 'SELECT pg_is_in_recovery() AS follows');
    return { node: clientUrl, role: rows[0].follows ? 'follower' : 'leader', term: 0 };
  },
};

class Client {
  async open({ timeoutMs }) {
    this.sql = (text, ...values) => query(primaryUrl, timeoutMs, text, values);
  }

  async setup() {
    await query(primaryUrl, 30_000, 'CREATE TABLE registers (key text PRIMARY KEY, value integer)');
  }

  // The runner records a rejection as `info`, or as `fail` if the operation is a read.
  async invoke({ f, key, value, expected }) {
    if (f === 'get') {
      const { rows } = await this.sql('SELECT value FROM registers WHERE key = $1', key);
      return { type: 'ok', value: rows[0]?.value ?? null };
    }
    if (f === 'cas') {
      const update = 'UPDATE registers SET value = $2 WHERE key = $1 AND value = $3';
      return { type: 'ok', value: (await this.sql(update, key, value, expected)).rowCount === 1 };
    }
    await this.sql(
      'INSERT INTO registers VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = $2',
      key,
      value,
    );
    return { type: 'ok' };
  }

  async teardown() {}
  async close() {}
}

/** A killed PostgreSQL leaves a shared memory segment behind, which the seventh line of its lock file names. */
function cleanUp() {
  for (const lock of nodes.map((id) => join(data, id, 'postmaster.pid')).filter(existsSync)) {
    const segment = readFileSync(lock, 'utf8').split('\n')[6]?.match(/\d+$/);
    if (segment) spawnSync('ipcrm', ['-m', segment[0]]);
  }
  rmSync(data, { recursive: true });
}

const nodes = ['n1', 'n2'];
const seed = 1;
const timeLimitSeconds = 35;
const kinds = ['partition-leader', 'partition-one', 'partition-halves', 'partition-one-way', 'kill', 'pause'];
const { experiment, results, folder } = await runExperiment(
  {
    name: 'postgresql',
    nodes,
    makeEnvironment: (options) => chooseEnvironment('local', { ...options, system }),
    makeClient: () => new Client(),
    workload: 'register',
    nemesis: plannedNemesis(planFaults({ seed, nodes, durationMs: 1000 * timeLimitSeconds, kinds })),
    seed,
    timeLimitSeconds,
    concurrency: 6,
    ratePerSecond: 30,
    minOperations: 50,
    hasRaftLogs: false,
  },
  { store: 'store' },
).finally(cleanUp);
console.log(summarize(experiment, results, folder.file('report')));
process.exitCode = exitCodeOf(results.verdict);
