import { isDeepStrictEqual } from 'node:util';

import { ChaosError } from '../../../../../errors.ts';
import type { SystemUnderTest, Version } from '../../../system.ts';
import { requireVersionsAs, versionsOf } from '../../../versions.ts';
import type { ComposeModel } from '../model/compose-model.ts';
import { inspectOrPull, prepareImages, type ImageConfig, type ImageOptions } from './prepare-images.ts';

export interface ServiceImages {
  /** The configuration of the image on which each service starts. */
  readonly configs: Map<string, ImageConfig>;
  /** The first and the second image of each service that has versions. */
  readonly versions: Map<string, readonly string[]>;
}

/**
 * Like `prepareImages`, but also pulls the images of the system's versions, and lets the services start on the first.
 * A version without an image has the image that the compose file names or builds.
 */
export async function prepareVersions(
  model: ComposeModel,
  options: ImageOptions & {
    readonly system?: SystemUnderTest | undefined;
    readonly nodes: readonly string[];
  },
): Promise<ServiceImages> {
  const { system, nodes } = options;
  if (system !== undefined) requireVersionsAs('image', system, nodes);
  const versioned = nodes.flatMap((name) => {
    const [versions, service] = [system && versionsOf(system, name), model.services[name]];
    return versions === undefined || service === undefined ? [] : [{ name, versions, service }];
  });
  for (const { name, versions, service } of versioned) {
    const other = versioned.find(
      (one) =>
        one.versions === versions &&
        !isDeepStrictEqual([one.service.image, one.service.build], [service.image, service.build]),
    );
    if (other !== undefined)
      throw new ChaosError(
        'bad_arguments',
        `versions: the services ${name} and ${other.name} have different images, so they cannot share versions; name the nodes by role, and give the versions to a role`,
      );
  }
  for (const { versions, service } of versioned) {
    const [{ image: first }, { image: second }] = versions;
    if (first === undefined || second === undefined) continue;
    // The file's own image is never run, so it is neither built nor pulled.
    service.image = first;
    delete service.build;
  }
  const images: ServiceImages = { configs: await prepareImages(model, options), versions: new Map() };
  for (const { name, versions, service } of versioned) {
    const imageOf = ({ image }: Version): string => image ?? service.image ?? '';
    const [first, second] = [imageOf(versions[0]), imageOf(versions[1])];
    if (first === second)
      throw new ChaosError('bad_arguments', `versions: both versions of ${name} have the image ${first}`);
    images.configs.set(name, await inspectOrPull(name, { ...service, image: first }, options));
    await inspectOrPull(name, { ...service, image: second }, options);
    images.versions.set(name, [first, second]);
    service.image = first;
  }
  return images;
}
