// ESLint enforces these tables. `npm run generate` writes the first two into docs/internals/architecture.md.

/** What a package may import from the workspace: a package with all its entry points, or single entry points. */
export const MAY_IMPORT = {
  core: [],
  porcupine: [],
  'transport-ws': ['core'],
  'storage-fs': ['core'],
  client: [],
  replica: ['core', 'transport-ws', 'storage-fs'],
  'kv-server': [
    'core',
    'transport-ws',
    'storage-fs',
    'replica',
    'client/wire',
    'client/backup',
    'client/internal',
  ],
  chaos: ['core', 'transport-ws', 'storage-fs', 'replica', 'client', 'kv-server', 'porcupine'],
};

/** Folders under `packages` with a rule of their own. Their code is bundled into the script of a web page. */
export const PAGE_MAY_IMPORT = {
  'kv-server/src/page': ['core', 'porcupine/page'],
  'chaos/src/seaworthy/live/page': ['kv-server/live/page', 'porcupine/page'],
};

/** Folders under `packages` that are entry points for the tests of users. The daemon does not contain them. */
export const TESTING_MAY_IMPORT = {
  'kv-server/src/test-cluster': ['core', 'transport-ws', 'replica', 'client'],
};

/** The folders under `src` of a package, the highest first; see layers.js. Tests may import all of them. */
export const LAYERS = {
  'kv-server': [
    ['cli.ts', 'index.ts', 'internal.ts', 'test-cluster'], // entry points, and a cluster in memory for users' tests
    'commands',
    'config', // flags, environment and file
    'server', // the wiring of `KvServer`
    'page', // the console's browser code
    'api/listener', // the client port, which detects each connection's protocol
    ['api/etcd', 'api/live', 'api/native'], // etcd's API, the console's stream of updates, and the native protocol
    ['api/grpc', 'api/http', 'api/lines'], // gRPC with HTTP/2, the HTTP routes, and the line protocol
    'api/shared', // code that the text APIs share
    'health', // status, metrics and conditions
    'service', // the path of every request; authentication and watches
    'admission', // limits, queues and throttles
    ['tls', 'tracing'],
    'machine', // the state machine: keys, transactions, sessions, leases, rights and snapshots
    ['util', 'version.ts'],
  ],
  replica: [
    ['index.ts', 'internal.ts'],
    'replica', // `startReplica`
    'recovery', // backups, restore and recovery
    'metrics',
    'node', // the life cycle of one node
    'proposals', // deadlines, retries and reads
    ['digest', 'level', 'pauses'], // comparing the members' states, raising the level, and announcing blocking work
    'membership', // bootstrap, membership changes, and the detection of stale data
    'tls', // certificates and their reloading
    'machine', // the wrapper around a user's state machine
    'sessions',
    ['util', 'errors.ts'],
  ],
  client: [
    ['cli.ts', 'internal.ts', 'internal-testing.ts'],
    'cli', // commands and the prompt
    'bench', // the load generator
    'index.ts',
    'connect.ts',
    'client.ts',
    'admin', // members, access control, backups and status
    'keys/keyspace.ts', // the methods of clients and scopes
    'intercept',
    'typed', // scopes with a schema
    'recipes', // local copies, elections, semaphores and registration
    // Keys, transactions, watches, leases and locks; finding the leader and retrying; the formats of backups and archives.
    ['keys', 'connection', 'backup'],
    'options.ts',
    'system', // clock, randomness, WebSocket and HTTP
    'errors.ts',
    ['wire', 'text'], // the native protocol, and reading and printing users' text
    'util',
  ],
  chaos: [
    [['cli.ts', 'index.ts', 'cli']],
    'seaworthy', // the tests of Seaworthy's own store, real and simulated
    'simulator', // above the runner, so that the runner cannot import it
    'runner', // test files, scripted faults and the phases of a run: all of `runner` that is not listed below
    [['runner/report', 'runner/verdict']],
    ['runner/nemesis', 'runner/workloads'], // the faults with their planning, and the built-in workloads
    'runner/view', // the state of a run, derived from its history
    ['runner/checkers', 'runner/assertions', 'runner/generators', 'runner/clients'],
    // Processes, containers and SSH, with the control of network, disk, clock and CPU; events and their recording.
    ['runner/environment', 'runner/history'],
    [['util', 'errors.ts', 'version.ts']],
  ],
};
