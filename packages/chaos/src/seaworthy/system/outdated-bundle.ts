import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const BUNDLED_PACKAGES = ['core', 'transport-ws', 'storage-fs', 'replica', 'client', 'kv-server'];
/** Files that do not count as sources. Tests are not bundled, and generated files are rewritten by every build. */
const NOT_A_SOURCE = /\.(test|generated)\./;

/**
 * Whether `repository` is a checkout whose sources have changed since the server was bundled, as after `git pull`.
 * `npm run build` does not renew that bundle.
 */
export function hasOutdatedBundle(repository: string, file = 'bundle/seaworthy-server.mjs'): boolean {
  const dockerfile = join(repository, 'docker', 'Dockerfile');
  const bundle = join(repository, 'packages', 'kv-server', file);
  if (!existsSync(dockerfile) || !existsSync(bundle)) return false;
  const bundledMs = statSync(bundle).mtimeMs;
  const sources = BUNDLED_PACKAGES.flatMap((name) => sourcesIn(join(repository, 'packages', name, 'src')));
  return [dockerfile, ...sourcesIn(join(repository, 'docker', 'image')), ...sources].some((path) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats?.isFile() === true && stats.mtimeMs > bundledMs;
  });
}

function sourcesIn(folder: string): string[] {
  const names = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  return names.filter((name) => !NOT_A_SOURCE.test(name)).map((name) => join(folder, name));
}
