import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { afterAll, beforeAll, expect, it } from 'vitest';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));

const { version: CURRENT } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  version: string;
};
const [major = 0, minor = 0] = CURRENT.split('.').map(Number);
const NEXT = `${major}.${minor + 1}.0`;

const HEAD = '# Changelog\n\n## Unreleased\n\n';
const NOTES = '- `answer` is new.\n\n';
const OLDER = '## 0.1.0\n\nThe first release.\n';

let repository: string;

/** This checkout as a repository of its own, in which a release can be made. */
beforeAll(async () => {
  repository = await mkdtemp(join(tmpdir(), 'seaworthy-release-'));
  const { stdout } = await run('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: root,
  });
  for (const file of stdout.split('\0').filter((name) => name !== '')) {
    await mkdir(join(repository, dirname(file)), { recursive: true });
    await cp(join(root, file), join(repository, file)).catch((cause: NodeJS.ErrnoException) => {
      // A file that was removed, but not yet from the index.
      if (cause.code !== 'ENOENT') throw cause;
    });
  }
  await linkDependencies();
  await git('init', '--quiet', '--initial-branch', 'main');
  await git('config', 'user.name', 'Somebody');
  await git('config', 'user.email', 'somebody@example.org');
  await writeFile(join(repository, 'CHANGELOG.md'), `${HEAD}${OLDER}`);
  await commit('Begin');
  await git('tag', `v${CURRENT}`);
  await writeFile(join(repository, 'packages/core/src/new.ts'), 'export const answer = 42;\n');
  await commit('Answer everything');
});

afterAll(() => rm(repository, { recursive: true, force: true }));

it('refuses to release without notes, before it builds, and warns that --since has no effect', async () => {
  await expect(release('--since', 'v0.1.0')).rejects.toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringMatching(/--since has no effect[^]*no notes under "## Unreleased"/) as unknown,
  });
});

it('rehearses a release, and makes it', async () => {
  await writeFile(join(repository, 'CHANGELOG.md'), `${HEAD}${NOTES}${OLDER}`);
  await commit('Write the notes');
  const rehearsal = await release('--dry-run');
  expect(rehearsal).toContain(NOTES);
  expect(rehearsal).toContain(`this becomes v${NEXT}`);
  expect(await git('status', '--porcelain')).toBe('');

  await release();
  expect(await git('describe')).toBe(`v${NEXT}`);
  expect(await git('status', '--porcelain')).toBe('');
  expect(await read('CHANGELOG.md')).toBe(`${HEAD}## ${NEXT}\n\n${NOTES}${OLDER}`);
  expect(await read('docker/Dockerfile')).toContain(`ARG VERSION=${NEXT}`);
  expect(await read('docker/chart/Chart.yaml')).toContain(`\nversion: ${NEXT}\nappVersion: ${NEXT}\n`);
  expect(await read('docker/kubernetes.yaml')).toContain(`seaworthy-server:${NEXT}`);
  expect(await read('docker/kubernetes.yaml')).not.toContain(CURRENT);
  const manifest = JSON.parse(await read('packages/chaos/package.json')) as Record<string, unknown>;
  expect(manifest).toMatchObject({ version: NEXT, dependencies: { '@seaworthy/core': NEXT } });
  expect(manifest).toMatchObject({ devDependencies: { '@seaworthy/test-support': NEXT } });
  expect(JSON.parse(await read('tools/test-support/package.json'))).toMatchObject({ version: NEXT });
  expect(JSON.parse(await read('package.json'))).toMatchObject({ version: NEXT });
});

it('refuses to release what is not committed, and tells how to call it', async () => {
  await writeFile(join(repository, 'SECURITY.md'), 'Tell somebody else.\n');
  await expect(release()).rejects.toThrow('SECURITY.md');
  await expect(run('node', ['tools/release/release.mjs'], { cwd: repository })).rejects.toThrow(
    '--bump major|minor',
  );
});

/** Installs what is installed here, but for the packages of this repository, which it has itself. */
async function linkDependencies(): Promise<void> {
  const [here, there] = [join(root, 'node_modules'), join(repository, 'node_modules')];
  await mkdir(there);
  for (const name of await readdir(here)) {
    await (name === '@seaworthy'
      ? cp(join(here, name), join(there, name), { recursive: true, verbatimSymlinks: true })
      : symlink(join(here, name), join(there, name)));
  }
}

async function release(...flags: string[]): Promise<string> {
  const { stdout } = await run(
    'node',
    ['tools/release/release.mjs', '--bump', 'minor', '--skip-tests', ...flags],
    {
      cwd: repository,
      env: { ...process.env, NX_CACHE_DIRECTORY: join(repository, '.git', 'nx') },
    },
  );
  return stdout;
}

async function git(...args: string[]): Promise<string> {
  return (await run('git', args, { cwd: repository })).stdout.trim();
}

async function commit(subject: string): Promise<void> {
  await git('add', '--all');
  await git('commit', '--quiet', '--message', subject);
}

function read(file: string): Promise<string> {
  return readFile(join(repository, file), 'utf8');
}
