import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { run } from '../commands.mjs';

export const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

/** The required conda-forge packages, each keyed by one of the programs that it provides. */
const PACKAGE_OF = {
  'kube-apiserver': 'kubernetes-server=1.34',
  kubelet: 'kubernetes-node=1.34',
  kubectl: 'kubernetes-client=1.34',
  helm: 'kubernetes-helm',
  coredns: 'coredns',
};

/** A wrong flag or a missing program. Its message is all that the user needs. */
export class UsageError extends Error {}

export async function checkDocker() {
  if (process.platform !== 'linux') throw new UsageError(`expected Linux, found ${process.platform}`);
  try {
    await run('docker', ['version']);
  } catch (error) {
    throw new UsageError(
      error.code === 'ENOENT'
        ? 'expected docker on the PATH: install Docker Engine 20.10 or later'
        : `expected a Docker engine that answers\n${error.message}`,
    );
  }
}

/** Installs Kubernetes, Helm and CoreDNS in `directory`, unless they are already installed there. */
export async function installPrograms(directory) {
  if (Object.keys(PACKAGE_OF).every((program) => existsSync(join(directory, 'bin', program)))) return;
  const packages = Object.values(PACKAGE_OF);
  try {
    await run('micromamba', ['--version']);
  } catch {
    throw new UsageError(
      `expected micromamba on the PATH, or --programs with an environment that has conda-forge's ${packages.join(' ')}`,
    );
  }
  console.log(`Installing ${packages.join(' ')} in ${directory}`);
  await run('micromamba', ['create', '-y', '-q', '-p', directory, '-c', 'conda-forge', ...packages]);
}
