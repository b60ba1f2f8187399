import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { runTestFile } from '../../driver/run-test-file.ts';
import type { Subject } from '../../driver/subject.ts';
import type { Anomaly } from '../jepsen/findings.ts';

/**
 * For each registry, the command that installs packages into a folder, and a file or folder that the command creates.
 */
const INSTALLERS = {
  'conda-forge': { argv: ['micromamba', 'create', '-y', '-q', '-c', 'conda-forge'], result: 'bin' },
  npm: {
    argv: ['npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel', 'error'],
    result: 'package-lock.json',
  },
} as const;

interface ReleasedBug {
  /** The test file in this folder, without `.mjs`. */
  readonly name: string;
  /** Default: `releases`. */
  readonly set?: 'unseen';
  /** The report of the bug. */
  readonly source: string;
  /** Default: any violation. */
  readonly anomaly?: Anomaly;
  readonly registry: keyof typeof INSTALLERS;
  /** The packages of the faulty release in that registry, separated by spaces. */
  readonly faulty: string;
  /**
   * The packages of the fixed release. Undefined if only Debian has a fixed release, which must then be installed on
   * this machine.
   */
  readonly mended: string | undefined;
}

export const BUGS: readonly ReleasedBug[] = [
  {
    name: 'postgres',
    source: 'https://jepsen.io/analyses/postgresql-12.3',
    anomaly: 'isolation',
    registry: 'conda-forge',
    faulty: 'postgresql=12.3',
    mended: 'postgresql=13',
  },
  {
    name: 'etcd',
    source: 'https://github.com/etcd-io/etcd/issues/14370',
    anomaly: 'nonlinearizable',
    registry: 'conda-forge',
    faulty: 'etcd=3.4.16',
    mended: undefined,
  },
  {
    name: 'write-file-atomic',
    source: 'https://github.com/npm/write-file-atomic/issues/16',
    anomaly: 'lost',
    registry: 'npm',
    faulty: 'write-file-atomic@1.3.1',
    mended: 'write-file-atomic@1.3.4',
  },
  {
    name: 'nedb',
    source: 'https://github.com/louischatriot/nedb/issues/235',
    anomaly: 'lost',
    registry: 'npm',
    faulty: 'nedb@1.4.0',
    mended: 'nedb@1.8.0',
  },
  {
    name: 'node-redis',
    source: 'https://github.com/redis/node-redis/issues/1764',
    anomaly: 'unavailable',
    registry: 'npm',
    // The bug is in @node-redis/client. That package is pinned too, because npm would otherwise choose a fixed release
    // of it.
    faulty: 'redis@4.0.0 @node-redis/client@1.0.0',
    mended: 'redis@4.0.1 @node-redis/client@1.0.1',
  },
  {
    name: 'etcd-auth',
    set: 'unseen',
    source: 'https://github.com/etcd-io/etcd/pull/11652',
    registry: 'conda-forge',
    faulty: 'etcd=3.4.7',
    mended: 'etcd=3.4.16',
  },
  {
    name: 'etcd-defrag',
    set: 'unseen',
    source: 'https://github.com/etcd-io/etcd/pull/11613',
    registry: 'conda-forge',
    faulty: 'etcd=3.4.3',
    mended: 'etcd=3.4.16',
  },
  {
    name: 'etcd-leases',
    set: 'unseen',
    source: 'https://github.com/etcd-io/etcd/pull/13676',
    registry: 'conda-forge',
    faulty: 'etcd=3.4.16',
    mended: undefined,
  },
  {
    name: 'postgres-prepared',
    set: 'unseen',
    source: 'https://postgr.es/c/a878eff6b',
    registry: 'conda-forge',
    faulty: 'postgresql=15.3',
    mended: 'postgresql=15.4',
  },
];

/** Old releases of other systems that have a reported bug, each paired with a release that fixes the bug. */
export function releaseSubjects(seeds: number, store: string): Subject[] {
  return BUGS.flatMap(({ name, set = 'releases', anomaly, registry, faulty, mended }) =>
    [false, true].map((isCorrect): Subject => {
      const file = fileURLToPath(new URL(`${name}.mjs`, import.meta.url));
      return {
        set,
        name: isCorrect ? `${name} twin` : name,
        isCorrect,
        leastShare: 0,
        seeds: isCorrect ? 1 : seeds,
        run: async (seed) => {
          const folder = join(store, `${name}-${isCorrect ? 'twin' : seed}`);
          return await runTestFile({
            file,
            seed,
            ...(anomaly && { anomaly }),
            folder,
            env: environmentWith(registry, isCorrect ? mended : faulty),
          });
        },
      };
    }),
  );
}

/** Installs packages where every user can run them, since a server may refuse to run as root. */
export function environmentWith(
  registry: ReleasedBug['registry'],
  specs: string | undefined,
): Record<string, string> {
  if (specs === undefined) return {};
  const prefix = join(tmpdir(), `seaworthy-${specs.replaceAll(/[=@/ ]+/g, '-')}`);
  const { argv, result } = INSTALLERS[registry];
  const [program, ...args] = argv;
  if (!existsSync(join(prefix, result)))
    execFileSync(program, [...args, '--prefix', prefix, ...specs.split(' ')], { stdio: 'inherit' });
  const { PATH = '' } = process.env;
  return registry === 'npm'
    ? { RELEASE_PREFIX: prefix }
    : { PATH: `${join(prefix, 'bin')}${delimiter}${PATH}` };
}
