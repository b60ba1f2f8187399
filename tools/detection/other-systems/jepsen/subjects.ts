import { execSync, spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';

import { baseImage } from '../../../../packages/chaos/src/runner/environment/containers/docker/image.ts';
import { runTestFile } from '../../driver/run-test-file.ts';
import type { Subject } from '../../driver/subject.ts';
import { FINDINGS, FOLDER, type Finding } from './findings.ts';

/**
 * A finding must be reproduced with four of five seeds, and each time the whole command must finish within three
 * minutes.
 */
const DEMAND = { leastShare: 0.8, limitSeconds: 180 };

/** Jepsen's findings, each with its safe twin. A twin runs with only one seed. */
export async function jepsenSubjects(seeds: number, store: string): Promise<Subject[]> {
  installDrivers();
  // If no image can be pulled, the compose files must build on the same base image as the runner's own images.
  const base = await baseImage();
  if (base !== undefined) process.env['SEAWORTHY_BASE_IMAGE'] = base;
  const folder = resolve(store, new Date().toISOString().replaceAll(/[-:]/g, ''));
  const subjectOf = (finding: Finding, isCorrect: boolean): Subject => ({
    set: 'jepsen',
    name: isCorrect ? `${finding.name} twin` : finding.name,
    isCorrect,
    ...(isCorrect ? { leastShare: 0, seeds: 1 } : { ...DEMAND, seeds }),
    run: (seed) =>
      runTestFile({
        file: join(FOLDER, `${finding.name}.mjs`),
        seed,
        anomaly: finding.anomaly,
        folder: join(folder, `${finding.name}-${isCorrect ? 'twin' : seed}`),
        flags: isCorrect ? ['--variant', 'safe'] : [],
      }),
  });
  return FINDINGS.flatMap((finding) => [
    subjectOf(finding, false),
    ...(finding.hasTwin ? [subjectOf(finding, true)] : []),
  ]);
}

/**
 * Installs the drivers, unless the right versions are already installed. `npm ci` would remove them while a concurrent
 * run may be using them.
 */
function installDrivers(): void {
  if (spawnSync('npm ls', { cwd: FOLDER, shell: true }).status === 0) return;
  execSync('npm ci --ignore-scripts --no-audit --no-fund', { cwd: FOLDER, stdio: 'inherit' });
}
