import { run } from '../commands.mjs';

/** The image that tools/offline-base-image.sh builds on a machine without a container registry. */
const OFFLINE_BASE = 'seaworthy-base:bookworm';

export const docker = (...args) => run('docker', args);

export const succeeds = (promise) =>
  promise.then(
    () => true,
    () => false,
  );

export async function buildImage({ context, target, tag }) {
  const isOffline = await succeeds(docker('image', 'inspect', OFFLINE_BASE));
  const base = isOffline ? ['--build-arg', `BASE_IMAGE=${OFFLINE_BASE}`] : [];
  const env = isOffline ? { ...process.env, DOCKER_BUILDKIT: '0' } : process.env;
  await run('docker', ['build', '-q', '--force-rm', ...base, '--target', target, '-t', tag, context], {
    env,
  });
}
