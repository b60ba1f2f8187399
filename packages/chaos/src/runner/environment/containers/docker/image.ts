import { createHash } from 'node:crypto';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { removeAtExit } from '../../process/cleanup/remove-at-exit.ts';
import type { ContainerImage } from '../../system.ts';
import { docker, dockerQuietly, isPodman } from './docker-cli.ts';
import { ownedTag } from './image-tags.ts';

/** Made by `tools/offline-base-image.sh`, where no registry can be reached. */
const OFFLINE_BASE_IMAGE = 'seaworthy-base:bookworm';
const BUILD_TIMEOUT_MS = 600_000;

/** The tags of this process, each with the function that cancels its removal at exit. */
const heldTags = new Map<string, () => void>();

/**
 * Returns the image to run, which is either named by the test or built here. Only the first build takes long. The base
 * image is SEAWORTHY_BASE_IMAGE if that is set, else one that was built offline, else the Dockerfile's default. A built
 * image has a tag of its own, which no other run moves or removes. The tag lasts until {@link releaseImage} or the end
 * of this process.
 */
export async function prepareImage(image: ContainerImage, signal?: AbortSignal): Promise<string> {
  if ('name' in image) return image.name;
  const base = await baseImage();
  const from = base === undefined ? [] : ['--build-arg', `BASE_IMAGE=${base}`];
  const repository = `seaworthy-${image.target}`;
  const tag = holdTag(repository);
  const recipe = ['-f', image.dockerfile, '--target', image.target, ...from, image.context];
  try {
    await docker(['build', '-q', '--force-rm', '-t', tag, ...recipe], {
      timeoutMs: BUILD_TIMEOUT_MS,
      signal,
      env: await builderSettings(),
    });
    await keepAsCache(repository, recipe, tag);
    return tag;
  } catch (cause) {
    await releaseImage(tag);
    const reason = lastLines(messageOf(cause));
    const message = `the image of ${image.dockerfile} cannot be built: ${reason}`;
    throw new ChaosError('environment_unavailable', message, { cause });
  }
}

/** Removes a tag that {@link prepareImage} has made; any other name is left alone. */
export async function releaseImage(tag: string): Promise<void> {
  const cancelRemoval = heldTags.get(tag);
  if (cancelRemoval === undefined) return;
  heldTags.delete(tag);
  await dockerQuietly(['image', 'rm', tag]);
  cancelRemoval();
}

function holdTag(repository: string): string {
  const tag = ownedTag(repository);
  heldTags.set(tag, removeAtExit({ kind: 'tag', tag }));
  return tag;
}

/**
 * Keeps the latest image of a recipe, so that the next build finds its layers. The previous image is deleted, unless it
 * has another tag.
 */
async function keepAsCache(repository: string, recipe: readonly string[], tag: string): Promise<void> {
  const hash = createHash('sha256').update(JSON.stringify(recipe)).digest('hex');
  const cache = `${repository}:cache-${hash.slice(0, 12)}`;
  const previous = holdTag(repository);
  await dockerQuietly(['tag', cache, previous]);
  await dockerQuietly(['tag', tag, cache]);
  await releaseImage(previous);
}

export async function baseImage(): Promise<string | undefined> {
  const asked = process.env['SEAWORTHY_BASE_IMAGE'];
  if (asked !== undefined && asked !== '') return asked;
  return await docker(['image', 'inspect', '-f', '{{.Id}}', OFFLINE_BASE_IMAGE]).then(
    () => OFFLINE_BASE_IMAGE,
    () => undefined,
  );
}

/**
 * Selects the classic builder in two cases. Without buildx, the docker command complains unless the classic builder is
 * requested explicitly. With Podman, buildx would build in a container that sees none of the engine's images.
 */
export async function builderSettings(): Promise<Record<string, string>> {
  const usesBuildx = (await dockerQuietly(['buildx', 'version'])) !== '' && !(await isPodman());
  return usesBuildx ? {} : { DOCKER_BUILDKIT: '0' };
}

function lastLines(text: string): string {
  const relevant = text
    .split('\n')
    .filter((line) => line.trim() !== '' && !/DEPRECATED|BuildKit|environment-variable/.test(line));
  return relevant.slice(-3).join('; ');
}
