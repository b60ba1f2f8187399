import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { runTestFile } from '../driver/run-test-file.ts';
import type { Subject } from '../driver/subject.ts';
import type { Anomaly } from '../jepsen/findings.ts';

interface ReleasedBug {
  /** The test file in this folder, without `.mjs`. */
  readonly name: string;
  /** The report of the bug. */
  readonly source: string;
  readonly anomaly: Anomaly;
  /** Packages of conda-forge. */
  readonly faulty: string;
  /** Undefined if only Debian has a mended release, which must be installed. */
  readonly mended: string | undefined;
}

const BUGS: readonly ReleasedBug[] = [
  {
    name: 'postgres',
    source: 'https://jepsen.io/analyses/postgresql-12.3',
    anomaly: 'isolation',
    faulty: 'postgresql=12.3',
    mended: 'postgresql=13',
  },
  {
    name: 'etcd',
    source: 'https://github.com/etcd-io/etcd/issues/14370',
    anomaly: 'nonlinearizable',
    faulty: 'etcd=3.4.16',
    mended: undefined,
  },
];

/** Old releases of other systems that have a reported bug, each beside a mended release. */
export function releaseSubjects(seeds: number, store: string): Subject[] {
  return BUGS.flatMap(({ name, anomaly, faulty, mended }) =>
    [false, true].map((isCorrect): Subject => {
      const file = fileURLToPath(new URL(`${name}.mjs`, import.meta.url));
      return {
        set: 'releases',
        name: isCorrect ? `${name} twin` : name,
        isCorrect,
        leastShare: 0,
        seeds: isCorrect ? 1 : seeds,
        run: async (seed) => {
          const folder = join(store, `${name}-${isCorrect ? 'twin' : seed}`);
          return await runTestFile({
            file,
            seed,
            anomaly,
            folder,
            env: { PATH: pathWith(isCorrect ? mended : faulty) },
          });
        },
      };
    }),
  );
}

/** Installs a package where every user can run it, since a server may refuse to run as root. */
function pathWith(spec: string | undefined): string {
  const { PATH = '' } = process.env;
  if (spec === undefined) return PATH;
  const prefix = join(tmpdir(), `seaworthy-${spec.replace('=', '-')}`);
  if (!existsSync(join(prefix, 'bin')))
    execFileSync('micromamba', ['create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', spec], {
      stdio: 'inherit',
    });
  return `${join(prefix, 'bin')}${delimiter}${PATH}`;
}
