import { ChaosError, messageOf } from '../errors.ts';
import { describeUnknown, warnOfUnknownOptions } from '../util/unknown-names.ts';
import { engineVersion } from './docker/docker-cli.ts';
import { createDockerEnvironment } from './docker/docker-environment.ts';
import type { Environment, EnvironmentOptions } from './environment.ts';
import { createLocalEnvironment } from './local/local-environment.ts';

export const ENVIRONMENT_CHOICES = ['auto', 'docker', 'local'] as const;
export type EnvironmentChoice = (typeof ENVIRONMENT_CHOICES)[number];

/**
 * Creates an environment; its `description` says which and why. `auto` takes containers if an engine responds
 * and the image can be built, else processes; `docker` throws `environment_unavailable` instead.
 */
export async function chooseEnvironment(
  choice: EnvironmentChoice,
  options: EnvironmentOptions,
): Promise<Environment> {
  checkOptions(choice, options);
  switch (choice) {
    case 'local':
      return await createLocalEnvironment(options);
    case 'docker':
      return await createDockerEnvironment(options);
    case 'auto':
      return await bestEnvironment(options);
  }
}

/** Tests also come from JavaScript. */
function checkOptions(choice: EnvironmentChoice, options: EnvironmentOptions): void {
  if (!ENVIRONMENT_CHOICES.includes(choice))
    throw new ChaosError(
      'bad_arguments',
      describeUnknown('environment', String(choice), ENVIRONMENT_CHOICES),
    );
  warnOfUnknownOptions('chooseEnvironment', options, {
    ...{ system: true, nodes: true, runId: true },
    ...{ directory: true, firstPort: true, keepData: true, facilities: true, diskMegabytes: true },
  });
  const { system } = options;
  warnOfUnknownOptions('the system under test', system, {
    ...{ name: true, electionTimeoutMs: true, runtime: true, command: true },
    ...{ container: true, status: true, look: true, members: true },
    ...{ hasStatus: true, leadership: true, ports: true, setUp: true, user: true, requires: true },
  });
  if (system.container === undefined) return;
  warnOfUnknownOptions('the container of the system under test', system.container, {
    ...{ image: true, clientPort: true, peerPort: true, dataDir: true },
    ...{ keepsClocks: true, folder: true, command: true },
  });
}

async function bestEnvironment(options: EnvironmentOptions): Promise<Environment> {
  if (options.system.container === undefined) {
    return await createLocalEnvironment(options, `because ${options.system.name} does not run in containers`);
  }
  try {
    await engineVersion();
    return await createDockerEnvironment(options, 'because a Docker engine is running');
  } catch (error) {
    if (!(error instanceof ChaosError) || error.code !== 'environment_unavailable') throw error;
    return await createLocalEnvironment(options, `as ${messageOf(error)}`);
  }
}
