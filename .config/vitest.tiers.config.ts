import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';

import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

import { compiledCode } from './compiled-code.ts';
import { ProgressReporter } from './progress-reporter.ts';
import { alias, longTimeouts, setupFiles, timeouts } from './vitest.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
/** Each worker locks one of 16 ranges of ports; see `free-ports.ts` of the test support. */
const cores = Math.min(availableParallelism(), 6);
/** `.ci/run` keeps the result and the duration of every test in this file. */
const resultsFile = process.env['SEAWORTHY_TEST_RESULTS'];
// Some tests start Vitest themselves.
delete process.env['SEAWORTHY_TEST_RESULTS'];

/** The files of a project run in this order; those that match nothing come last. */
const ORDER = [
  // These allocate many buffers, and collecting them is cheap while a worker has not yet loaded the server.
  /\/packages\/(?:storage-fs|transport-ws|core|replica|client|porcupine)\//,
  // These wait for processes. Started late, they would end the run with idle cores.
  /\/e2e\/|\/(?:cli|simulation|spawned|local-environment|balancer|manual-store-examples|(?:nightly|user)-programs)(?:\.\w+)?\.test\./,
];

class OrderedSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number =>
      [...ORDER, /./].findIndex((pattern) => pattern.test(moduleId));
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

/** The test files of all workspaces whose name, before `.test`, matches the glob `name`. */
function named(name: string): string[] {
  return [`packages/*/{src,selftest,examples}/**/${name}.test.ts`, `tools/**/${name}.test.{ts,mjs}`];
}

function project(test: NonNullable<TestProjectInlineConfiguration['test']>): TestProjectInlineConfiguration {
  return { root, plugins: [compiledCode()], resolve: { alias }, test: { setupFiles, ...test } };
}

/**
 * Tests that connect only to loopback need no extra certificate authorities. The variable is cleared because every
 * Node.js process that a test starts would otherwise parse those certificates.
 */
const env = { NODE_EXTRA_CA_CERTS: '' };

/**
 * Each of these files takes over a minute on two shared cores, for only a few scenarios. They run nightly, whatever
 * their kind.
 */
const SLOW = named('*.slow.*');

/** These test the repository's own tools and not the product, so a release does not run them. */
const TOOLING = ['tools/{bench,checks,release}/**/*.self.test.{ts,mjs}', 'tools/docs/site/*.slow.*.test.ts'];

const secondTier = { ...longTimeouts, exclude: ['**/node_modules/**', ...SLOW, ...TOOLING] };

const firstTier = {
  ...timeouts,
  env,
  // Tests provoke these warnings on purpose. Listeners still get them.
  execArgv: ['--disable-warning=SeaworthyWarning', '--disable-warning=ChaosWarning'],
  // A worker runs many files, and so loads and optimizes the packages once.
  isolate: false,
  // Many files mostly wait for timers and other processes.
  maxWorkers: 2 * cores,
};

/**
 * All tests of the repository, run against the build. The `KIND` of `x.KIND.test.ts` decides the project, except
 * for the files of {@link TOOLING}.
 */
export default defineConfig({
  root,
  test: {
    sequence: { sequencer: OrderedSequencer },
    reporters: [new ProgressReporter(), ...(resultsFile === undefined ? [] : ['json'])],
    outputFile: resultsFile,
    silent: 'passed-only',
    projects: [
      project({
        name: 'check',
        ...firstTier,
        include: named('*.check'),
        maxWorkers: cores,
        sequence: { groupOrder: 1 },
      }),
      project({
        name: 'quick',
        ...firstTier,
        include: named('*'),
        exclude: ['**/node_modules/**', ...named('*.*')],
        sequence: { groupOrder: 2 },
      }),
      // Each of these files takes seven seconds or more on two shared cores, so `npm test` leaves them out.
      project({ name: 'heavy', ...firstTier, include: named('*.heavy'), sequence: { groupOrder: 2 } }),
      project({
        name: 'integration',
        ...secondTier,
        env,
        include: named('*.{cluster,docker}'),
        maxWorkers: 2 * cores,
        sequence: { groupOrder: 3 },
      }),
      // Chromium aborts its requests when an interface of the machine changes, as it does whenever a container starts.
      project({
        name: 'browser',
        ...secondTier,
        env,
        include: named('*.browser'),
        maxWorkers: cores,
        sequence: { groupOrder: 4 },
      }),
      project({
        name: 'package',
        ...secondTier,
        include: named('*.package'),
        maxWorkers: 1,
        sequence: { groupOrder: 5 },
      }),
      project({
        name: 'long',
        ...secondTier,
        include: named('*.{external,self,sweep}'),
        maxWorkers: cores,
        sequence: { groupOrder: 6 },
      }),
      // Each of these files performs several chaos runs in parallel.
      project({
        name: 'detection',
        ...secondTier,
        include: named('*.{detection,examples}'),
        maxWorkers: 1,
        sequence: { groupOrder: 7 },
      }),
      // One at a time: these mix containers and Chromium, and packing the repository may replace the build.
      project({
        name: 'slow',
        ...longTimeouts,
        include: SLOW,
        exclude: ['**/node_modules/**', ...TOOLING],
        maxWorkers: 1,
        sequence: { groupOrder: 8 },
      }),
      // One at a time: the test of the lint rules puts files among the sources, and another test copies the sources.
      project({
        name: 'tooling',
        ...longTimeouts,
        include: TOOLING,
        maxWorkers: 1,
        sequence: { groupOrder: 9 },
      }),
    ],
  },
});
