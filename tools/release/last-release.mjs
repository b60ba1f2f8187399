import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { withoutNx } from './without-nx.mjs';

const REPOSITORY = fileURLToPath(new URL('../../', import.meta.url));
/** The last release that `tools:release` did not make. */
const UNNUMBERED_RELEASE = 'f4369abc';

const git = (cwd, ...args) => execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();

/** The commit of the newest release before HEAD. It is found by its subject, since a clone may lack the tags. */
export function lastRelease(repository = REPOSITORY) {
  if (git(repository, 'rev-parse', '--is-shallow-repository') === 'true')
    throw new Error(
      'a shallow clone lacks the last release: run git fetch --unshallow, or name a built checkout',
    );
  const lines = git(repository, 'log', '--format=%h %s', '--skip=1').split('\n');
  return lines.find((line) => /^\w+ Release \d+\.\d+\.\d+$/.test(line))?.split(' ')[0] ?? UNNUMBERED_RELEASE;
}

/** Checks out and builds the last release below `directory`, and returns its folder. */
export function buildLastRelease(directory) {
  const commit = lastRelease();
  const checkout = join(directory, 'release');
  console.log(`Building the last release: ${git(REPOSITORY, 'log', '-1', '--format=%h %s', commit)}`);
  git(directory, 'clone', '--quiet', '--shared', '--no-checkout', REPOSITORY, checkout);
  git(checkout, 'checkout', '--quiet', commit);
  const env = withoutNx();
  // Install with the npm version that the release names in its manifest. That version wrote the lock file, and so
  // accepts it. npm 10 refuses the lock files up to 0.2.0, because they lack an optional peer dependency.
  const { packageManager } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
  for (const args of [
    ['exec', '--yes', '--', packageManager, 'ci'],
    ['run', 'build'],
  ])
    execFileSync('npm', args, { cwd: checkout, env, stdio: ['ignore', 'ignore', 'inherit'] });
  return checkout;
}
