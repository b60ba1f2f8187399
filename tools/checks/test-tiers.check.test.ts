import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { beforeAll, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const GENERATED = new Set(['node_modules', 'dist', 'bundle', 'coverage', 'store']);

/** The test files that the root's configuration finds, once for each of its projects that runs them. */
let listed: { readonly file: string; readonly projectName: string }[];

beforeAll(async () => {
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const args = [vitest, 'list', '--config', '.config/vitest.tiers.config.ts', '--filesOnly', '--json'];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root });
  listed = JSON.parse(stdout) as typeof listed;
});

function testFilesIn(directory: string, isSource = false): string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (!entry.isDirectory()) return /\.test\.[cm]?[jt]s$/.test(entry.name) ? [path] : [];
    if (entry.name.startsWith('.') || (!isSource && GENERATED.has(entry.name))) return [];
    return testFilesIn(path, isSource || entry.name === 'src');
  });
}

const isFirstTier = (project: string | undefined): boolean => project === 'quick' || project === 'heavy';
const isNightly = (project: string): boolean => ['slow', 'long', 'detection'].includes(project);

it('every test file is in exactly one tier', () => {
  expect(listed.map(({ file }) => resolve(file)).sort()).toEqual(testFilesIn(root).sort());
});

it('a test file is in the project quick unless its name has a kind', () => {
  const hasKind = (file: string): boolean => basename(file).split('.').length > 3;
  expect(listed.filter(({ file, projectName }) => hasKind(file) === (projectName === 'quick'))).toEqual([]);
});

it('no test of the first tier needs a browser or containers', () => {
  const quick = listed.filter(({ projectName }) => isFirstTier(projectName));
  const needsMore = /from 'playwright[-]core'|SEAWORTHY_TEST_[D]OCKER/;
  expect(quick.filter(({ file }) => needsMore.test(readFileSync(file, 'utf8')))).toEqual([]);
});

it('the nightly stage runs every kind of its projects', () => {
  const script = readFileSync(join(root, '.ci/run'), 'utf8');
  const steps = listed
    .filter(({ projectName }) => isNightly(projectName))
    .map(({ file, projectName }) => `${projectName} ${basename(file).split('.').slice(1, -2).join('.')}`);
  expect(new Set(script.match(/(?<=^ +nightly_tests )\S+ \S+/gm))).toEqual(new Set(steps));
});

it('a resumed release takes exactly the tests of those projects for nightly ones', () => {
  const script = readFileSync(join(root, '.ci/passed.sh'), 'utf8');
  const pattern = new RegExp(/^NIGHTLY_TESTS='(.+)'$/m.exec(script)?.[1] ?? '');
  expect(listed.filter(({ file, projectName }) => pattern.test(file) !== isNightly(projectName))).toEqual([]);
});

it('the manual names every kind', () => {
  const page = readFileSync(join(root, 'docs/internals/testing.md'), 'utf8');
  const kinds = new Set(listed.flatMap(({ file }) => basename(file).split('.').slice(1, -2)));
  expect([...kinds].filter((kind) => !page.includes(`\`*.${kind}.`))).toEqual([]);
});
