import { execSync, spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';

import { baseImage } from '../../../../packages/chaos/src/runner/environment/containers/docker/image.ts';
import { runTestFile } from '../../driver/run-test-file.ts';
import type { Subject } from '../../driver/subject.ts';
import { FINDINGS, FOLDER, type Finding } from './findings.ts';

/** A finding must show on four of five seeds, each time within three minutes for the whole command. */
const DEMAND = { leastShare: 0.8, limitSeconds: 180 };

/** Jepsen's findings, each with its safe twin, which gets one seed. */
export async function jepsenSubjects(seeds: number, store: string): Promise<Subject[]> {
  installDrivers();
  // Where no image can be pulled, the compose files must build on the same base as the runner's own images.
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

/** Drivers of the right versions stay, since `npm ci` would take them away from a run beside this one. */
function installDrivers(): void {
  if (spawnSync('npm ls', { cwd: FOLDER, shell: true }).status === 0) return;
  execSync('npm ci --ignore-scripts --no-audit --no-fund', { cwd: FOLDER, stdio: 'inherit' });
}
