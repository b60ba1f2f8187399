import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';

async function createSecrets(release) {
  for (const [name, key] of Object.entries({ 'seaworthy-peers': 'secret', 'seaworthy-root': 'password' })) {
    const literal = `--from-literal=${key}=${randomBytes(32).toString('hex')}`;
    await release.kubectl('create', 'secret', 'generic', name, literal);
  }
}

async function applyManifest(release) {
  await release.kubectl('apply', '-f', 'docker/kubernetes.yaml');
  await release.untilHealthy();
}

export const manifest = {
  name: 'manifest',
  promises: ['available', 'noFailedRequest'],
  async run(release) {
    await createSecrets(release);
    await applyManifest(release);
    await release.startWriter();
    await release.kubectl('rollout', 'restart', 'statefulset/seaworthy');
    await release.untilHealthy();
  },
};

/**
 * The pods of the released manifest stop without a delay when they are replaced, so requests of plain HTTP clients may
 * fail. The clients have the password of root before the new manifest turns access control on.
 */
export const releasedManifest = {
  name: 'released-manifest',
  promises: ['available'],
  async run(release) {
    const { repository, released } = release.images;
    const text = await readFile('released-manifest.yaml', 'utf8');
    await createSecrets(release);
    await release.run(
      'kubectl',
      ['apply', '-f', '-'],
      // Without `--from`, the image is the current one, which opens its client port only on request.
      text.replace(/image: .*/, `image: ${repository}:${released}\n          args: [--insecure]`),
    );
    await release.untilHealthy();
    await release.startWriter();
    await applyManifest(release);
  },
};
