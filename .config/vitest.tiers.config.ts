import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';

import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

import { compiledCode } from './compiled-code.ts';
import { alias, longTimeouts, setupFiles, timeouts } from './vitest.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const cores = availableParallelism();

/** The files of the first tier run in this order; those that match nothing come last. */
const ORDER = [
  // These allocate many buffers, and collecting them is cheap while a worker has not yet loaded the server.
  /\/packages\/(?:storage-fs|transport-ws|core|replica|client|porcupine)\//,
  // These wait for processes. Started late, they would end the run with idle cores.
  /\/e2e\/|\/(?:cli|simulation|spawned|local-environment|balancer|manual-store-examples)\.test\./,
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

/** All tests of the repository, run against the build: `x.test.ts` is in the first tier, `x.KIND.test.ts` in the second. */
export default defineConfig({
  root,
  test: {
    sequence: { sequencer: OrderedSequencer },
    projects: [
      project({
        name: 'quick',
        ...timeouts,
        include: named('*'),
        exclude: ['**/node_modules/**', ...named('*.*')],
        // A worker runs many files, and so loads and optimizes the packages once.
        isolate: false,
        // Many files mostly wait for timers and other processes.
        maxWorkers: 2 * cores,
        sequence: { groupOrder: 1 },
      }),
      project({
        name: 'slow',
        ...longTimeouts,
        include: named('*.{browser,cluster,docker,external,self,sweep}'),
        maxWorkers: cores,
        sequence: { groupOrder: 2 },
      }),
      // Packing builds the packages anew, and chaos runs would disturb each other's timing.
      project({
        name: 'serial',
        ...longTimeouts,
        include: named('*.{package,teeth,examples}'),
        maxWorkers: 1,
        sequence: { groupOrder: 3 },
      }),
    ],
  },
});
