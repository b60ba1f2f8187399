// ESLint enforces these tables, and `npm run generate` writes them into docs/internals.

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
    ['cli.ts', 'index.ts', 'internal.ts', 'test-cluster'],
    'commands',
    'config',
    'server',
    'page',
    'api/listener',
    ['api/etcd', 'api/live', 'api/native'],
    ['api/grpc', 'api/http', 'api/lines'],
    'api/shared',
    'health',
    'service',
    'admission',
    ['tls', 'tracing'],
    'machine',
    ['util', 'version.ts'],
  ],
  replica: [
    ['index.ts', 'internal.ts'],
    'replica',
    'recovery',
    'metrics',
    'node',
    'proposals',
    ['digest', 'level', 'pauses'],
    'membership',
    'tls',
    'machine',
    'sessions',
    ['util', 'errors.ts'],
  ],
  client: [
    ['cli.ts', 'internal.ts', 'internal-testing.ts'],
    'cli',
    'bench',
    'index.ts',
    'connect.ts',
    'client.ts',
    'admin',
    'keys/keyspace.ts',
    'intercept',
    'typed',
    'recipes',
    ['keys', 'connection', 'backup'],
    'options.ts',
    'system',
    'errors.ts',
    ['wire', 'text'],
    'util',
  ],
  chaos: [
    [['cli.ts', 'index.ts', 'cli']],
    'seaworthy',
    // The simulator is above the runner, so that the runner cannot import it.
    'simulator',
    // What runs a test: all of `runner` that is not listed below.
    'runner',
    [['runner/report', 'runner/verdict']],
    ['runner/nemesis', 'runner/workloads'],
    'runner/view',
    ['runner/checkers', 'runner/assertions', 'runner/generators', 'runner/clients'],
    ['runner/environment', 'runner/history'],
    [['util', 'errors.ts', 'version.ts']],
  ],
};
