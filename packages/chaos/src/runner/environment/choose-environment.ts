import { ChaosError, messageOf } from '../../errors.ts';
import { describeUnknown, warnOfUnknownOptions } from '../../util/unknown-names.ts';
import { engineVersion } from './containers/docker/docker-cli.ts';
import { createDockerEnvironment } from './containers/docker/docker-environment.ts';
import type { Environment, EnvironmentOptions } from './environment.ts';
import type { NetworkChoice } from './local/create-network.ts';
import { createLocalEnvironment } from './local/local-environment.ts';

export const ENVIRONMENT_CHOICES = ['auto', 'docker', 'local', 'namespaces', 'proxies'] as const;
export type EnvironmentChoice = (typeof ENVIRONMENT_CHOICES)[number];

export interface ChooseEnvironmentOptions extends EnvironmentOptions {
  /**
   * Whether `local` and `auto` put processes into network namespaces where these work. Default: only if the system
   * declares `ports`, since other programs may depend on loopback addresses.
   */
  readonly prefersNamespaces?: boolean;
}

/**
 * Creates an environment, whose `description` says which kind was chosen and why.
 *
 * `auto` chooses containers if an engine responds, the image can be built, and its ports can be reached. Otherwise it
 * chooses `local`, which runs the nodes as processes, either in `namespaces` or behind `proxies`. The choices `docker`
 * and `namespaces` throw `environment_unavailable` if they do not work on this machine.
 */
export async function chooseEnvironment(
  choice: EnvironmentChoice,
  options: ChooseEnvironmentOptions,
): Promise<Environment> {
  checkOptions(choice, options);
  switch (choice) {
    case 'local':
      return await createLocalEnvironment(options, 'as asked', networkFor(options));
    case 'namespaces':
    case 'proxies':
      return await createLocalEnvironment(options, 'as asked', choice);
    case 'docker':
      return await createDockerEnvironment(options);
    case 'auto':
      return await bestEnvironment(options);
  }
}

function networkFor({
  system,
  prefersNamespaces = system.ports !== undefined,
}: ChooseEnvironmentOptions): NetworkChoice {
  return prefersNamespaces ? 'best' : 'proxies';
}

/** The options are validated at run time, since a test may be written in plain JavaScript. */
function checkOptions(choice: EnvironmentChoice, options: ChooseEnvironmentOptions): void {
  if (!ENVIRONMENT_CHOICES.includes(choice))
    throw new ChaosError(
      'bad_arguments',
      describeUnknown('environment', String(choice), ENVIRONMENT_CHOICES),
    );
  warnOfUnknownOptions('chooseEnvironment', options, {
    system: true,
    nodes: true,
    runId: true,
    prefersNamespaces: true,
    directory: true,
    firstPort: true,
    keepData: true,
    facilities: true,
    withheld: true,
    awaited: true,
    onWaiting: true,
    signal: true,
    startTimeoutMs: true,
    diskMegabytes: true,
  });
  const { system } = options;
  warnOfUnknownOptions('the system under test', system, {
    name: true,
    electionTimeoutMs: true,
    runtime: true,
    clocks: true,
    stopSignal: true,
    stopGraceMs: true,
    command: true,
    container: true,
    status: true,
    look: true,
    members: true,
    checkLogs: true,
    hasStatus: true,
    leadership: true,
    ports: true,
    portsOf: true,
    isPortless: true,
    rolesWithoutStatus: true,
    form: true,
    forRoles: true,
    setUp: true,
    user: true,
    requires: true,
  });
  if (system.container === undefined) return;
  warnOfUnknownOptions('the container of the system under test', system.container, {
    image: true,
    clientPort: true,
    peerPort: true,
    dataDir: true,
    keepsClocks: true,
    keepsNetwork: true,
    folder: true,
    command: true,
  });
}

async function bestEnvironment(options: ChooseEnvironmentOptions): Promise<Environment> {
  if (options.system.container === undefined) {
    return await createLocalEnvironment(
      options,
      `because the test names no image for ${options.system.name}`,
      networkFor(options),
    );
  }
  try {
    await engineVersion();
    return await createDockerEnvironment(options, 'because a Docker engine is running');
  } catch (error) {
    options.signal?.throwIfAborted();
    if (!(error instanceof ChaosError) || error.code !== 'environment_unavailable') throw error;
    return await createLocalEnvironment(options, `as ${messageOf(error)}`, networkFor(options));
  }
}
