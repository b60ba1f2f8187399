import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { buildImage, docker, succeeds } from './docker.mjs';
import { ROOT, UsageError } from './prerequisites.mjs';
import { inTemporaryDirectory } from './temporary-directory.mjs';

const REPOSITORY = 'seaworthy-server';
export const BUNDLE = 'packages/kv-server/bundle';

/**
 * Loads the image of this checkout into the node, and also the image of the checkout `from` if that is given. Resolves
 * to three tags of `seaworthy-server`: `current`, `next` (the same image under another name), and `released`.
 */
export async function loadImages(node, from) {
  const current = await loadImage(node, ROOT);
  const next = `${current}-next`;
  const { version } = JSON.parse(await readFile(join(ROOT, 'packages/kv-server/package.json'), 'utf8'));
  const [, image] = /^ +image: ['"]?([^\s'"]+)/m.exec(
    await readFile(join(ROOT, 'docker/kubernetes.yaml'), 'utf8'),
  );
  // The manifest and the chart's defaults name the published image.
  const names = [`${REPOSITORY}:${next}`, `${REPOSITORY}:${version}`, image].map(qualified);
  await node.exec('ctr', 'images', 'tag', '--force', qualified(`${REPOSITORY}:${current}`), ...names);
  const released = from === undefined ? current : await loadImage(node, from);
  return { repository: REPOSITORY, current, next, released };
}

/** Adds the registry to an image's name, because containerd knows images only by their fully qualified names. */
function qualified(image) {
  if (!image.includes('/')) return `docker.io/library/${image}`;
  return /^[^/]*[.:]/.test(image) ? image : `docker.io/${image}`;
}

/** The tag is a hash of the build context, so a node that is reused has to load each image only once. */
async function loadImage(node, checkout) {
  if (!existsSync(join(checkout, BUNDLE, 'seaworthy-server.mjs')))
    throw new UsageError(`expected a bundle in ${checkout}: run node packages/kv-server/bundle.mjs there`);
  return await inTemporaryDirectory(async (context) => {
    await cp(join(checkout, BUNDLE), context, { recursive: true });
    await cp(join(checkout, 'docker/Dockerfile'), join(context, 'Dockerfile'));
    const hash = createHash('sha256');
    const entries = await readdir(context, { withFileTypes: true, recursive: true });
    const files = entries.filter((entry) => entry.isFile()).map((file) => join(file.parentPath, file.name));
    for (const file of files.sort()) hash.update(await readFile(file));
    const tag = hash.digest('hex').slice(0, 12);
    const image = `${REPOSITORY}:${tag}`;
    if ((await node.exec('ctr', 'images', 'ls', '-q')).split('\n').includes(qualified(image))) return tag;

    console.log(`Building ${image} from ${checkout}`);
    // The first stage gets a name only so that it can be removed.
    const stage = `${image}-bundle`;
    try {
      await buildImage({ context, target: 'bundle', tag: stage });
      await buildImage({ context, target: 'server', tag: image });
      await node.importImage(image);
    } finally {
      await succeeds(docker('rmi', image, stage));
    }
    return tag;
  });
}
