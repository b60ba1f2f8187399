import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify, stripVTControlCharacters } from 'node:util';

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
const STUB_OUTPUT = /(?<=^stub: ).+/gm;

let repository: string;

/** Copies this checkout into a separate repository, in which a release can be made. */
beforeAll(async () => {
  repository = await mkdtemp(join(tmpdir(), 'seaworthy-release-'));
  const { stdout } = await run('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: root,
  });
  for (const file of stdout.split('\0').filter((name) => name !== '')) {
    await mkdir(join(repository, dirname(file)), { recursive: true });
    await cp(join(root, file), join(repository, file)).catch((cause: NodeJS.ErrnoException) => {
      // The file was deleted, but is still in git's index.
      if (cause.code !== 'ENOENT') throw cause;
    });
  }
  await linkDependencies();
  await reuseBuild();
  await stubChecks();
  await git('init', '--quiet', '--initial-branch', 'main');
  await git('config', 'user.name', 'Somebody');
  await git('config', 'user.email', 'somebody@example.org');
  await writeFile(join(repository, 'CHANGELOG.md'), `${HEAD}${OLDER}`);
  await commit('Begin');
  await git('tag', `v${CURRENT}`);
});

afterAll(() => rm(repository, { recursive: true, force: true }));

it('the release command refuses missing notes before it builds', async () => {
  await expect(release()).rejects.toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringMatching(/no notes under "## Unreleased"/) as unknown,
  });
});

it.each(['0.0.1', CURRENT])(
  'the release command refuses the version %s, which is not newer than the current version',
  async (version) => {
    await expect(release(['--bump', version])).rejects.toThrow(`expected a version after ${CURRENT}`);
  },
);

it('the release command stops before it writes anything if a test fails', async () => {
  await writeNotes();
  await expect(release([], { CI_EXIT_CODE: '1' })).rejects.toThrow('.ci/run');
  expect(await git('status', '--porcelain')).toBe('');
});

it('the release command performs a dry run, and then makes the release', async () => {
  await writeNotes();
  const rehearsal = await release(['--dry-run']);
  expect(rehearsal.match(STUB_OUTPUT)).toEqual([
    'CI_RESUME=1 check unit integration system extended release',
  ]);
  expect(rehearsal).toContain(NOTES);
  expect(rehearsal).toContain(`this becomes v${NEXT}`);
  expect(await git('status', '--porcelain')).toBe('');

  const output = await release(['--skip-tests']);
  expect(output.match(STUB_OUTPUT)).toEqual(['build', 'build']);
  // The tests have opened the new store, its two backups, the replicas and the chaos run.
  expect(output).toMatch(/Tests +5 passed/);
  const recorded = `tools/release/testdata/${NEXT}`;
  expect((await git('ls-tree', '--name-only', `v${NEXT}:${recorded}`)).split('\n')).toEqual([
    'backups.json.br',
    'replica.json.br',
    'run.json.br',
    'store.json.br',
  ]);
  expect(await git('show', `v${NEXT}:tools/release/testdata/manual.md`)).toContain('```ts');
  expect(await git('show', `v${NEXT}:tools/release/testdata/names.txt`)).toContain(
    '\n@seaworthy/client value connect:',
  );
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

it('the release command refuses uncommitted changes, and prints its usage if --bump is missing', async () => {
  await writeFile(join(repository, 'SECURITY.md'), 'Tell somebody else.\n');
  await expect(release()).rejects.toThrow('SECURITY.md');
  await expect(run('node', ['tools/release/release.mjs'], { cwd: repository })).rejects.toThrow(
    '--bump major|minor',
  );
});

/**
 * Links the installed dependencies into the test repository. The `@seaworthy` packages resolve to the test repository's
 * own copies.
 */
async function linkDependencies(): Promise<void> {
  const [here, there] = [join(root, 'node_modules'), join(repository, 'node_modules')];
  await mkdir(there);
  for (const name of await readdir(here)) {
    await (name === '@seaworthy'
      ? cp(join(here, name), join(there, name), { recursive: true, verbatimSymlinks: true })
      : symlink(join(here, name), join(there, name)));
  }
}

/** Copies the build of this checkout, because building again would take minutes. */
async function reuseBuild(): Promise<void> {
  const packages = (await readdir(join(root, 'packages'))).map((name) => `packages/${name}`);
  for (const folder of [...packages, 'tools/test-support'])
    await cp(join(root, folder, 'dist'), join(repository, folder, 'dist'), {
      recursive: true,
      preserveTimestamps: true,
    });
  const generated = await run('git', ['ls-files', '-z', '--others', 'packages/*.generated.ts'], {
    cwd: root,
  });
  for (const file of generated.stdout.split('\0').slice(0, -1))
    await cp(join(root, file), join(repository, file));
  const manifest = JSON.parse(await read('package.json')) as object;
  await writeFile(
    join(repository, 'package.json'),
    JSON.stringify({ ...manifest, scripts: { build: 'echo stub: build' } }),
  );
}

/**
 * Replaces the long CI checks, which include this test, with a stub. The stub prints the requested stages, and also one
 * of nx's variables if it has inherited that variable.
 */
async function stubChecks(): Promise<void> {
  const script = 'echo "stub: CI_RESUME=$CI_RESUME $*$NX_CACHE_DIRECTORY"; exit "${CI_EXIT_CODE:-0}"';
  await writeFile(join(repository, '.ci/run'), script);
}

async function writeNotes(): Promise<void> {
  await writeFile(join(repository, 'CHANGELOG.md'), `${HEAD}${NOTES}${OLDER}`);
  await commit('Write the notes');
}

async function release(flags: string[] = [], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const { stdout } = await run('node', ['tools/release/release.mjs', '--bump', 'minor', ...flags], {
    cwd: repository,
    env: { ...process.env, ...env, NX_CACHE_DIRECTORY: join(repository, '.git', 'nx') },
  });
  return stripVTControlCharacters(stdout);
}

async function git(...args: string[]): Promise<string> {
  return (await run('git', args, { cwd: repository })).stdout.trim();
}

async function commit(subject: string): Promise<void> {
  await git('add', '--all');
  await git('commit', '--quiet', '--allow-empty', '--message', subject);
}

function read(file: string): Promise<string> {
  return readFile(join(repository, file), 'utf8');
}
