import { ChaosError, messageOf } from '../../../../../errors.ts';
import type { EnvironmentOptions } from '../../../environment.ts';
import { docker, dockerQuietly } from '../../docker/docker-cli.ts';
import { ownedTag } from '../../docker/image-tags.ts';
import { builderSettings } from '../../docker/image.ts';
import type { ComposeCallOptions } from '../model/compose-cli.ts';
import type { ComposeModel, Service } from '../model/compose-model.ts';
import { followBuild } from './build-steps.ts';
import { planBuilds, type BuildOptions } from './plan-builds.ts';

const PULL_TIMEOUT_MS = 600_000;
/**
 * The interval at which the current step of a build is shown. `told` applies if the step is reported through
 * `onWaiting`, and `printed` if it is written to standard error.
 */
const STEP_MS = { told: 1000, printed: 5000 };

/** What an image declares. */
export interface ImageConfig {
  readonly User?: string;
  readonly ExposedPorts?: Readonly<Record<string, unknown>> | null;
  readonly Volumes?: Readonly<Record<string, unknown>> | null;
}

/** The values of `pull_policy` with which Compose may pull an image that already exists locally. */
const REFRESHING = /^(always|refresh|daily|weekly|every_)/;

export interface ImageOptions extends BuildOptions, Pick<EnvironmentOptions, 'signal' | 'onWaiting'> {
  /** Runs a command of Compose on the model as it is now. */
  compose(args: readonly string[], options: ComposeCallOptions): Promise<unknown>;
}

/**
 * Builds or pulls the image of every service, and removes `build` from the model. Returns the configuration of each
 * service's image. Throws `environment_unavailable` if an image can be neither built nor pulled.
 */
export async function prepareImages(
  model: ComposeModel,
  options: ImageOptions,
): Promise<Map<string, ImageConfig>> {
  const built = new Set<string>();
  for (const names of await planBuilds(model, options)) {
    const images = names.map((name) => model.services[name]?.image ?? '');
    await build(names, images, options);
    for (const image of images) built.add(image);
  }
  const byImage = new Map<string, Promise<ImageConfig>>();
  const configs = Object.entries(model.services).map(async ([name, service]) => {
    const { image = '' } = service;
    if (built.has(image)) service.pull_policy = 'never';
    const config = byImage.get(image) ?? inspectOrPull(name, service, options);
    byImage.set(image, config);
    delete service.build;
    delete service.pull_policy;
    return [name, await config] as const;
  });
  return new Map(await Promise.all(configs));
}

async function build(
  names: readonly string[],
  images: readonly string[],
  options: ImageOptions,
): Promise<void> {
  const what = `the build of ${names.join(', ')}`;
  options.onWaiting?.(what);
  // A scripted test has no status line, and would seem to hang.
  const { onWaiting = (text) => void process.stderr.write(`Waiting for ${text}.\n`) } = options;
  // Put temporary tags on the previous images. Removing those tags after the build deletes the images, unless the build
  // has reused them or they have other tags.
  const previous = images.map(() => ownedTag('seaworthy-compose'));
  const [settings] = await Promise.all([
    builderSettings(),
    ...images.map((image, at) => dockerQuietly(['tag', image, previous[at] as string])),
  ]);
  try {
    await followBuild(
      (onLine) => options.compose(['build', '--force-rm', ...names], { env: settings, onLine }),
      (step) => onWaiting(`${what} (${step})`),
      options.onWaiting === undefined ? STEP_MS.printed : STEP_MS.told,
    );
  } catch (cause) {
    const text = `the image of the service ${names.join(' or ')} cannot be built: ${messageOf(cause)}`;
    throw new ChaosError('environment_unavailable', text, { cause });
  } finally {
    await dockerQuietly(['image', 'rm', ...previous]);
  }
}

export async function inspectOrPull(
  name: string,
  { image = '', platform, pull_policy: policy = '' }: Service,
  options: ImageOptions,
): Promise<ImageConfig> {
  const inspect = (): Promise<string> => docker(['image', 'inspect', '-f', '{{json .Config}}', '--', image]);
  const pull = async (): Promise<string> => {
    if (policy === 'never') throw new Error('its pull_policy is never');
    options.onWaiting?.(`the pull of ${image}`);
    const flags = platform === undefined ? [] : ['--platform', platform];
    await docker(['pull', '--quiet', ...flags, '--', image], {
      timeoutMs: PULL_TIMEOUT_MS,
      signal: options.signal,
    });
    return await inspect();
  };
  const refresh = async (present: string): Promise<string> => {
    try {
      return REFRESHING.test(policy) ? await pull() : present;
    } catch (error) {
      options.onCaveat({
        text: `the service ${name} runs the local copy of the image ${image} despite its pull_policy, because the pull failed: ${messageOf(error)}`,
        doubts: 'nothing',
      });
      return present;
    }
  };
  try {
    return (JSON.parse(await inspect().then(refresh, pull)) as ImageConfig | null) ?? {};
  } catch (cause) {
    const text = `the image ${image} of the service ${name} is not available locally, and cannot be pulled: ${messageOf(cause)}`;
    throw new ChaosError('environment_unavailable', text, { cause });
  }
}
