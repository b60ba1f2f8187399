// A run builds its images under names of its own, so that the user's tags stay as they are. Every reference to such an
// image must be renamed too. Otherwise it would resolve to the image that the user built earlier, from older sources.
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { ChaosError } from '../../../../../errors.ts';
import { readTextFileIfAny } from '../../../../../util/read-text-file.ts';
import type { Caveat } from '../../../environment.ts';
import {
  escapeDollars,
  unescapeDollars,
  type Build,
  type ComposeModel,
  type Service,
} from '../model/compose-model.ts';
import { renameImages } from './rename-images.ts';

type Rename = (image: string) => string | undefined;

export interface BuildOptions {
  /** The name of the user's own project. Compose uses it in the default name of an image. */
  readonly project: string;
  /** Where changed Dockerfiles are put. */
  readonly scratch: string;
  onCaveat(caveat: Caveat): void;
}

/**
 * Renames the built images in the model. Returns one service for each image, grouped into rounds. The builds of a round
 * need only images from earlier rounds.
 */
export async function planBuilds({ services }: ComposeModel, options: BuildOptions): Promise<string[][]> {
  const { builders, names } = nameBuilds(services, options.project);
  const rename: Rename = (image) => names.get(fullName(image));
  for (const service of Object.values(services)) {
    for (const user of [service, ...(service.pre_start ?? [])])
      user.image &&= rename(user.image) ?? user.image;
    for (const mount of service.volumes ?? [])
      if (typeof mount === 'object' && mount.type === 'image')
        mount.source &&= rename(mount.source) ?? mount.source;
  }
  const needs = new Map<string, string[]>();
  for (const [own, name] of builders) {
    const needed: string[] = [];
    needs.set(name, needed);
    const isRead = await redirect(
      services[name]?.build ?? {},
      join(options.scratch, `${name}.Dockerfile`),
      (image) => {
        const other = rename(image);
        // A service may tag its image with the same name as its base image, so an image does not count as its own
        // dependency.
        if (other === undefined || other === own) return undefined;
        needed.push(builders.get(other) as string);
        return other;
      },
    );
    if (!isRead && builders.size > 1)
      options.onCaveat({
        text: `the Dockerfile of ${name} is not on this computer; if it builds on the image of another service, it was built on your own most recent build of that image`,
        doubts: 'nothing',
      });
  }
  return inRounds(needs);
}

/** Names each image by a hash of its build settings, so that the next run finds the cached layers. */
function nameBuilds(
  services: Readonly<Record<string, Service>>,
  project: string,
): Record<'builders' | 'names', Map<string, string>> {
  const [builders, names] = [new Map<string, string>(), new Map<string, string>()];
  for (const [name, service] of Object.entries(services)) {
    const { build } = service;
    if (build === undefined) continue;
    const given = [service.image ?? [`${project}-${name}`, `${project}_${name}`], build.tags ?? []].flat();
    // These fields would write the result to the user's own tags or caches.
    for (const field of ['tags', 'cache_to', 'x-bake']) Reflect.deleteProperty(build, field);
    const hash = createHash('sha256').update(JSON.stringify([build, service.platform]));
    service.image = `seaworthy-compose:${hash.digest('hex').slice(0, 12)}`;
    for (const each of given) names.set(fullName(each), service.image);
    if (!builders.has(service.image)) builders.set(service.image, name);
  }
  return { builders, names };
}

function fullName(image: string): string {
  return (/:[^/]*$/.test(image) ? image : `${image}:latest`).replace(/^(docker\.io\/)?(library\/)?/, '');
}

/**
 * Makes a build use the renamed images. If its Dockerfile has to change, the changed version is written to `copy`.
 * Returns whether the Dockerfile could be read.
 */
async function redirect(build: Build, copy: string, rename: Rename): Promise<boolean> {
  const {
    context = '.',
    dockerfile = 'Dockerfile',
    dockerfile_inline: inline,
    args = {},
    additional_contexts: contexts = {},
  } = build;
  for (const [name, source] of Object.entries(contexts))
    contexts[name] = source.replace(/(?<=^docker-image:\/\/).*/, (image) => rename(image) ?? image);
  const path = resolve(unescapeDollars(context), unescapeDollars(dockerfile));
  const text = inline === undefined ? await readTextFileIfAny(path) : unescapeDollars(inline);
  if (text === undefined) return false;
  const changed = renameImages(text, args, (image) => (image in contexts ? undefined : rename(image)));
  if (changed === text) return true;
  writeFileSync(copy, changed);
  if (existsSync(`${path}.dockerignore`)) copyFileSync(`${path}.dockerignore`, `${copy}.dockerignore`);
  build.dockerfile = escapeDollars(copy);
  delete build.dockerfile_inline;
  return true;
}

function inRounds(needs: Map<string, readonly string[]>): string[][] {
  const rounds: string[][] = [];
  while (needs.size > 0) {
    const round = [...needs.keys()].filter((name) => !needs.get(name)?.some((other) => needs.has(other)));
    if (round.length === 0)
      throw new ChaosError(
        'bad_arguments',
        `the images of the services ${[...needs.keys()].join(', ')} build on each other`,
      );
    for (const name of round) needs.delete(name);
    rounds.push(round);
  }
  return rounds;
}
