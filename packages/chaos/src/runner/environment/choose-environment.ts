import { z } from 'zod';

import { ChaosError, messageOf } from '../../errors.ts';
import { checkOptions, expecting, OPTIONAL, type FieldsOf } from '../../util/parse-definition.ts';
import { describeUnknown } from '../../util/unknown-names.ts';
import { engineVersion } from './containers/docker/docker-cli.ts';
import { createDockerEnvironment } from './containers/docker/docker-environment.ts';
import type { Environment, EnvironmentOptions } from './environment.ts';
import type { NetworkChoice } from './local/create-network.ts';
import { createLocalEnvironment } from './local/local-environment.ts';
import { versionsSchema } from './versions.ts';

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
  checkArguments(choice, options);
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

const optionsSchema = z.strictObject({
  system: expecting('a system under test', (value) => typeof value === 'object'),
  nodes: OPTIONAL.object,
  runId: OPTIONAL.text,
  prefersNamespaces: OPTIONAL.flag,
  directory: OPTIONAL.text,
  firstPort: OPTIONAL.number,
  keepData: OPTIONAL.flag,
  facilities: OPTIONAL.object,
  onWaiting: OPTIONAL.function,
  signal: OPTIONAL.object,
  startTimeoutMs: OPTIONAL.number,
  diskMegabytes: OPTIONAL.number,
} satisfies FieldsOf<ChooseEnvironmentOptions>);

const systemSchema = z.strictObject({
  name: OPTIONAL.text,
  electionTimeoutMs: OPTIONAL.number,
  runtime: OPTIONAL.text,
  clocks: OPTIONAL.text,
  stopSignal: OPTIONAL.text,
  stopGraceMs: OPTIONAL.number,
  command: OPTIONAL.function,
  versions: versionsSchema,
  versionsOf: OPTIONAL.function,
  container: OPTIONAL.object,
  status: OPTIONAL.function,
  look: OPTIONAL.function,
  members: OPTIONAL.object,
  checkLogs: OPTIONAL.function,
  hasStatus: OPTIONAL.flag,
  leadership: OPTIONAL.text,
  ports: OPTIONAL.object,
  portsOf: OPTIONAL.function,
  isPortless: OPTIONAL.function,
  rolesWithoutStatus: OPTIONAL.object,
  form: OPTIONAL.function,
  forRoles: OPTIONAL.function,
  setUp: OPTIONAL.function,
  user: OPTIONAL.text,
  requires: OPTIONAL.object,
  logs: OPTIONAL.object,
} satisfies FieldsOf<ChooseEnvironmentOptions['system']>);

const containerSchema = z.strictObject({
  image: z.unknown().optional(),
  clientPort: OPTIONAL.number,
  peerPort: OPTIONAL.number,
  dataDir: OPTIONAL.text,
  keepsClocks: OPTIONAL.flag,
  keepsNetwork: OPTIONAL.flag,
  folder: OPTIONAL.object,
  command: OPTIONAL.function,
} satisfies FieldsOf<NonNullable<ChooseEnvironmentOptions['system']['container']>>);

/** The options are validated at run time, since a test may be written in plain JavaScript. */
function checkArguments(choice: EnvironmentChoice, options: ChooseEnvironmentOptions): void {
  if (!ENVIRONMENT_CHOICES.includes(choice))
    throw new ChaosError(
      'bad_arguments',
      describeUnknown('environment', String(choice), ENVIRONMENT_CHOICES),
    );
  checkOptions('chooseEnvironment', optionsSchema, options);
  const { system } = options;
  checkOptions('the system under test', systemSchema, system);
  if (system.container !== undefined)
    checkOptions('the container of the system under test', containerSchema, system.container);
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
