import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { runTestFile } from '../../driver/run-test-file.ts';
import type { Subject } from '../../driver/subject.ts';

interface Application {
  /** The folder that holds the application's services and its test. */
  readonly name: string;
  /** Default: `applications`. */
  readonly set?: 'unseen';
  /** The arguments of `npm install` for the correct version. */
  readonly correct: string;
  /** The arguments of `npm install` for the version with the bug, and the URL of the bug report. */
  readonly bug: { readonly packages: string; readonly source: string };
}

export const APPLICATIONS: readonly Application[] = [
  {
    name: 'bullmq',
    correct: 'bullmq@6.9.0 ioredis@5.11.0',
    bug: {
      packages: 'bullmq@6.1.2 ioredis@5.11.0',
      source: 'https://github.com/taskforcesh/bullmq/issues/4585',
    },
  },
  {
    name: 'pg',
    correct: 'pg@7.5.0',
    bug: { packages: 'pg@7.4.3', source: 'https://github.com/brianc/node-postgres/issues/1454' },
  },
  {
    name: 'pg-listen',
    correct: 'pg-listen@1.7.0 pg@8.23.1',
    // This release asks for pg 7, which cannot connect on today's Node.js.
    bug: {
      packages: 'pg-listen@1.2.0 pg@8.23.1 --legacy-peer-deps',
      source: 'https://github.com/andywer/pg-listen/issues/14',
    },
  },
  {
    name: 'slonik',
    correct: 'slonik@49.10.9 zod@3.25.76 pg@8.23.1',
    bug: {
      packages: 'slonik@45.6.0 zod@3.25.76 pg@8.23.1',
      source: 'https://github.com/gajus/slonik/issues/631',
    },
  },
  {
    name: 'redis-semaphore',
    correct: 'redis-semaphore@5.3.1 ioredis@5.11.0',
    bug: {
      packages: 'redis-semaphore@5.3.0 ioredis@5.11.0',
      source: 'https://github.com/swarthy/redis-semaphore/issues/175',
    },
  },
  {
    name: 'pg-boss',
    set: 'unseen',
    correct: 'pg-boss@9.0.3 pg@8.23.1',
    bug: { packages: 'pg-boss@8.4.0 pg@8.23.1', source: 'https://github.com/timgit/pg-boss/commit/b17bedfe' },
  },
  {
    name: 'ioredis',
    set: 'unseen',
    correct: 'ioredis@5.3.1',
    bug: { packages: 'ioredis@5.3.0', source: 'https://github.com/redis/ioredis/issues/1718' },
  },
  {
    name: 'bull',
    set: 'unseen',
    correct: 'bull@3.22.3 ioredis@5.3.2',
    bug: { packages: 'bull@3.22.2 ioredis@5.3.2', source: 'https://github.com/OptimalBits/bull/issues/2015' },
  },
  {
    name: 'postgres-js',
    set: 'unseen',
    correct: 'postgres@3.3.1 pg@8.23.1',
    bug: { packages: 'postgres@3.3.0 pg@8.23.1', source: 'https://github.com/porsager/postgres/issues/490' },
  },
];

/**
 * Applications under Docker Compose. Each runs once on a release of a library with a reported bug, and once, as its
 * twin, on the release that fixes the bug. Any violation counts as the bug, since the two differ in nothing else.
 */
export function applicationSubjects(seeds: number, store: string): Subject[] {
  return APPLICATIONS.flatMap(({ name, set = 'applications', correct, bug }) => {
    const file = fileURLToPath(new URL(`${name}/chaos.mjs`, import.meta.url));
    const subjectOf = (label: string, packages: string): Subject => ({
      set,
      name: label,
      isCorrect: packages === correct,
      leastShare: 0,
      limitSeconds: 180,
      seeds,
      run: (seed) => {
        const folder = join(store, `${label.replace(' ', '-')}-${seed}`);
        const env = { PACKAGES: packages };
        return runTestFile({ file, seed, folder, env });
      },
    });
    return [subjectOf(name, bug.packages), subjectOf(`${name} twin`, correct)];
  });
}
