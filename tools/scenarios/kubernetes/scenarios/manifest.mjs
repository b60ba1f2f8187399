import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';

function createSecret(release) {
  const literal = `--from-literal=secret=${randomBytes(32).toString('hex')}`;
  return release.kubectl('create', 'secret', 'generic', 'seaworthy-peers', literal);
}

async function applyManifest(release) {
  await release.kubectl('apply', '-f', 'docker/kubernetes.yaml');
  await release.untilHealthy();
}

export const manifest = {
  name: 'manifest',
  promises: ['available', 'noFailedRequest'],
  async run(release) {
    await createSecret(release);
    await applyManifest(release);
    await release.startWriter();
    await release.kubectl('rollout', 'restart', 'statefulset/seaworthy');
    await release.untilHealthy();
  },
};

/**
 * The pods of the released manifest stop without a delay when they are replaced, so requests of plain HTTP clients may
 * fail.
 */
export const releasedManifest = {
  name: 'released-manifest',
  promises: ['available'],
  async run(release) {
    const { repository, released } = release.images;
    const text = await readFile('released-manifest.yaml', 'utf8');
    await createSecret(release);
    await release.run(
      'kubectl',
      ['apply', '-f', '-'],
      text.replace(/image: .*/, `image: ${repository}:${released}`),
    );
    await release.untilHealthy();
    await release.startWriter();
    await applyManifest(release);
  },
};
