import { fileURLToPath } from 'node:url';

import js from '@eslint/js';
import tseslint from 'typescript-eslint';

import { LAYERS, MAY_IMPORT, PAGE_MAY_IMPORT, TESTING_MAY_IMPORT } from './imports.js';
import { layersRule } from './layers.js';

const TESTS = ['**/*.test.ts', '**/*.test.support.ts', '**/testing/**'];

/** Time, chance and the process, as code on a node must not reach them. */
const AMBIENT = [
  'Date',
  'performance',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'fetch',
  'WebSocket',
  'crypto',
];
const AMBIENT_MODULES = [
  'node:fs',
  'node:fs/promises',
  'node:net',
  'node:http',
  'node:timers',
  'node:timers/promises',
  'node:perf_hooks',
  'node:crypto',
  'ws',
];
const USE_A_PORT = 'code that runs on a node reaches time, chance, disk and network through ports only';

const noRandom = {
  'no-restricted-properties': ['error', { object: 'Math', property: 'random', message: USE_A_PORT }],
};

function boundaries(name, allowed, forbiddenModules = []) {
  const packages = Object.keys(MAY_IMPORT).filter((other) => other !== name);
  const forbidden = packages.filter((other) => !allowed.includes(other));
  const patterns = forbidden.map((other) => {
    const entryPoints = allowed.filter((entry) => entry.startsWith(`${other}/`));
    const exceptions = entryPoints.map((entry) => `(?!${entry}(/|$))`).join('');
    return { regex: `^@seaworthy/${exceptions}${other}(/|$)`, message: `${name} may not import ${other}` };
  });
  patterns.push({ regex: '^(\\.\\./)+(packages/|[a-z-]+/src/)', message: 'import a package by its name' });
  const paths = forbiddenModules.map((module) => ({ name: module, message: USE_A_PORT }));
  return { 'no-restricted-imports': ['error', { patterns, paths }] };
}

const perPackage = Object.entries(MAY_IMPORT).map(([name, allowed]) => ({
  files: [`packages/${name}/src/**/*.ts`],
  rules: boundaries(name, allowed),
}));

/** The runner's own variables and iptables chains, after `SEAWORTHY_`. */
const RUNNER_NAMES = ['BASE_IMAGE', 'CLOCK_FILE', 'INPUT', 'OUTPUT', 'SHAPE', 'EGRESS'];

/** The general runner of chaos tests any system; what knows Seaworthy's server is in `seaworthy`. */
const generalRunner = {
  files: ['packages/chaos/src/{runner,util}/**/*.ts'],
  ignores: TESTS,
  rules: {
    ...boundaries('chaos', ['core', 'porcupine', 'client/internal']),
    'no-restricted-syntax': [
      'error',
      ...['Literal[value=NAME]', 'Identifier[name=NAME]', 'TemplateElement[value.raw=NAME]'].map(
        (selector) => ({
          selector: selector.replace('NAME', `/^SEAWORTHY_(?!(${RUNNER_NAMES.join('|')})$)/`),
          message: "the general runner does not know the server's variables",
        }),
      ),
    ],
  },
};

/** The general simulator runs any program on a replica; what knows the store is in `seaworthy/simulation`. */
const generalSimulator = {
  files: ['packages/chaos/src/simulator/**/*.ts'],
  ignores: TESTS,
  rules: boundaries('chaos', ['core', 'transport-ws', 'storage-fs', 'replica', 'porcupine']),
};

/** Chaos starts every process through two files, so that deadlines, sessions and error messages are alike. */
const oneWayToRunACommand = {
  files: ['packages/chaos/src/**/*.ts'],
  ignores: [
    ...TESTS,
    // `Child`, which starts every process that runs beside the runner.
    'packages/chaos/src/runner/environment/process/child.ts',
    // `runCommandSync`, for a process that is about to exit and cannot wait for a `Child`.
    'packages/chaos/src/runner/environment/process/run-command.ts',
  ],
  rules: {
    // The rule of typescript-eslint, so that it adds to the boundaries between packages.
    '@typescript-eslint/no-restricted-imports': [
      'error',
      {
        patterns: [
          {
            regex: '^(node:)?child_process$',
            message: 'use runCommand or Child of runner/environment/process',
          },
        ],
      },
    ],
  },
};

const folders = Object.entries({ ...PAGE_MAY_IMPORT, ...TESTING_MAY_IMPORT }).flatMap(([folder, allowed]) => {
  const files = [`packages/${folder}/**/*.ts`];
  return [
    { files, rules: { 'no-restricted-imports': 'off' } },
    { files, ignores: TESTS, rules: boundaries(folder.split('/')[0], allowed) },
  ];
});

const layered = Object.entries(LAYERS).map(([name, layers]) => ({
  files: [`packages/${name}/src/**/*.ts`],
  ignores: [...TESTS, '**/e2e/**'],
  rules: {
    'seaworthy/layers': [
      'error',
      {
        root: fileURLToPath(new URL(`../packages/${name}/src`, import.meta.url)),
        layers,
      },
    ],
  },
}));

/** Code that runs on a node, and the adapters that make up its ports. */
const onNode = [
  { name: 'core', files: ['packages/core/src/**/*.ts'], adapters: ['packages/core/src/system/**'] },
  {
    name: 'transport-ws',
    files: ['packages/transport-ws/src/**/*.ts'],
    modules: ['ws', 'node:http', 'node:https', 'node:crypto', 'node:net'],
  },
  {
    name: 'storage-fs',
    files: ['packages/storage-fs/src/**/*.ts'],
    adapters: ['packages/storage-fs/src/file-system/node-*.ts'],
  },
  {
    name: 'replica',
    files: ['packages/replica/src/**/*.ts'],
    adapters: ['packages/replica/src/tls/**'],
  },
  {
    name: 'kv-server',
    files: [
      'packages/kv-server/src/{machine,service,admission,api/{shared,http,native,lines}}/**/*.ts',
      'packages/kv-server/src/{api/listener/http-api,health/status,util/reply-callback}.ts',
    ],
    modules: ['ws', 'node:http', 'node:net'],
  },
].map(({ name, files, adapters = [], modules = [] }) => ({
  files,
  ignores: [...TESTS, ...adapters],
  rules: {
    ...noRandom,
    'no-restricted-globals': ['error', ...AMBIENT.map((global) => ({ name: global, message: USE_A_PORT }))],
    ...boundaries(
      name,
      MAY_IMPORT[name],
      AMBIENT_MODULES.filter((module) => !modules.includes(module)),
    ),
  },
}));

const NODE_ONLY = 'the client library also runs in browsers; what needs Node.js belongs in system/node';

const portableClient = {
  files: ['packages/client/src/**/*.ts'],
  ignores: [
    ...TESTS,
    'packages/client/src/{cli,bench,backup,text,system/node}/**',
    'packages/client/src/cli.ts',
    'packages/client/src/admin/backup/!(no-backup).ts',
  ],
  rules: {
    'no-restricted-globals': [
      'error',
      ...['Buffer', 'process', 'global', 'require', 'setImmediate'].map((name) => ({
        name,
        message: NODE_ONLY,
      })),
    ],
    // The rule of typescript-eslint, so that it adds to the boundaries between packages.
    '@typescript-eslint/no-restricted-imports': [
      'error',
      { patterns: [{ regex: '^[^.#]|/node/', message: NODE_ONLY }] },
    ],
  },
};

/** Spreading an object literal into an object only hides its properties from the formatter and the type checker. */
const noSpreadLiteral = {
  create: (context) => ({
    'ObjectExpression > SpreadElement > ObjectExpression': (node) =>
      context.report({ node, message: 'write these properties into the outer object' }),
  }),
};

const PURE = 'the protocol is pure: same inputs, same outputs';

export default tseslint.config(
  { ignores: ['**/dist/**', '**/bundle/**', '**/coverage/**', '**/store/**', '.nx/**', '**/*.generated.ts'] },
  js.configs.recommended,
  {
    files: ['**/*.ts'],
    // The rules that need types are in `.oxlintrc.json`, because Oxlint uses the much faster compiler of TypeScript 7.
    extends: [tseslint.configs.recommended],
    rules: {
      '@typescript-eslint/consistent-type-imports': ['error', { fixStyle: 'separate-type-imports' }],
      '@typescript-eslint/no-import-type-side-effects': 'error',
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      eqeqeq: 'error',
      'max-lines': ['error', { max: 400, skipComments: true, skipBlankLines: true }],
      'no-console': 'error',
    },
  },
  ...perPackage,
  generalRunner,
  generalSimulator,
  oneWayToRunACommand,
  {
    // Tests of the client library against real servers.
    files: ['packages/kv-server/src/e2e/client/**/*.ts'],
    rules: boundaries('kv-server', [...MAY_IMPORT['kv-server'], 'client']),
  },
  {
    plugins: { seaworthy: { rules: { layers: layersRule, 'no-spread-literal': noSpreadLiteral } } },
    rules: { 'seaworthy/no-spread-literal': 'error' },
  },
  ...layered,
  ...folders,
  ...onNode,
  portableClient,
  {
    files: ['packages/core/src/raft/**/*.ts'],
    ignores: TESTS,
    rules: {
      'no-restricted-imports': [
        'error',
        { patterns: [{ regex: '^(?!\\./)', message: `${PURE}; it imports only itself` }] },
      ],
      'no-restricted-globals': [
        'error',
        ...[...AMBIENT, 'Promise', 'process', 'console'].map((name) => ({ name, message: PURE })),
      ],
      'no-restricted-syntax': [
        'error',
        { selector: ':function[async=true]', message: PURE },
        { selector: 'AwaitExpression', message: PURE },
      ],
    },
  },
  {
    // What replicas must agree on. Snapshots are read and written while other things go on.
    files: ['packages/kv-server/src/machine/**/*.ts'],
    ignores: [...TESTS, 'packages/kv-server/src/machine/snapshot/**'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...[...AMBIENT, 'process', 'console'].map((name) => ({ name, message: PURE })),
      ],
      'no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              regex:
                '^(?!\\.\\.?/|@seaworthy/(core(/internal)?|client/wire|replica/internal)$|zod$)|^(\\.\\./)+(commands|config|server|api|health|service|admission)/',
              message: `${PURE}; the state machine imports only itself and what its entries look like`,
            },
          ],
        },
      ],
      'no-restricted-syntax': [
        'error',
        { selector: ':function[async=true]', message: PURE },
        { selector: 'AwaitExpression', message: PURE },
      ],
    },
  },
  {
    files: ['**/*.ts'],
    ignores: ['**/vitest*.config.ts', '**/.vitepress/config.ts'],
    rules: {
      'no-restricted-exports': [
        'error',
        { restrictDefaultExports: { direct: true, named: true, defaultFrom: true } },
      ],
    },
  },
  { files: TESTS, rules: { 'max-lines': 'off' } },
  {
    // These are users' programs, which need not follow the project's conventions.
    files: ['tools/detection/other-systems/user-programs/programs/**'],
    rules: {
      '@typescript-eslint/consistent-type-imports': 'off',
      '@typescript-eslint/explicit-module-boundary-types': 'off',
      'no-restricted-exports': 'off',
    },
  },
  {
    files: ['**/cli.ts', '**/cli/**/*.ts', 'tools/**'],
    rules: { 'no-console': 'off' },
  },
  {
    files: ['**/*.js', '**/*.mjs', '**/*.cjs'],
    languageOptions: {
      globals: {
        process: 'readonly',
        console: 'readonly',
        URL: 'readonly',
        TextEncoder: 'readonly',
        TextDecoder: 'readonly',
        Buffer: 'readonly',
        atob: 'readonly',
        btoa: 'readonly',
        crypto: 'readonly',
        setTimeout: 'readonly',
        clearTimeout: 'readonly',
        setInterval: 'readonly',
        clearInterval: 'readonly',
        setImmediate: 'readonly',
        performance: 'readonly',
        fetch: 'readonly',
        AbortController: 'readonly',
        AbortSignal: 'readonly',
        require: 'readonly',
        __dirname: 'readonly',
        module: 'readonly',
        globalThis: 'readonly',
      },
    },
  },
);
