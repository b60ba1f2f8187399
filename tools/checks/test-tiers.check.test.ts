import { execFile, execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { beforeAll, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const GENERATED = new Set(['node_modules', 'dist', 'bundle', 'coverage', 'store']);

interface TestFile {
  readonly file: string;
  readonly projectName: string;
}

interface Step {
  readonly name: string;
  readonly command: string;
}

/** The test files that the root's Vitest configuration finds. A file is listed once for each project that runs it. */
let listed: TestFile[];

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

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const { scripts } = JSON.parse(read('package.json')) as { scripts: { test: string } };

/** The words in the first group of `pattern`. */
function wordsOf(pattern: RegExp, path: string): string[] {
  return pattern.exec(read(path))?.[1]?.match(/\w+/g) ?? [];
}

function stepsOf(stages: readonly string[]): Step[] {
  const list = execFileSync('bash', ['.ci/run', '--list', ...stages], { cwd: root, encoding: 'utf8' });
  return [...list.matchAll(/^(.+)\t(.+)$/gm)].map(([, name = '', command = '']) => ({ name, command }));
}

const namesOfSteps = (stages: readonly string[]): string[] => stepsOf(stages).map(({ name }) => name);

/** Whether a step selects the file by its project and, if the step names a kind, by its kind. */
function runs({ command }: Step, { file, projectName }: TestFile): boolean {
  const words = command.replace(/npm test$/, scripts.test).split(' ');
  const kind = words.find((word) => word.endsWith('.test.')) ?? '';
  return (
    words.some((word, at) => word === '--project' && words[at + 1] === projectName) && file.includes(kind)
  );
}

function filesLeftOutBy(stages: readonly string[]): TestFile[] {
  const steps = stepsOf(stages);
  return listed.filter((file) => !steps.some((step) => runs(step, file)));
}

const isFirstTier = (project: string | undefined): boolean => project === 'quick' || project === 'heavy';
const isNightly = (project: string): boolean => ['slow', 'long', 'detection', 'tooling'].includes(project);

it('every test file is in exactly one tier', () => {
  expect(listed.map(({ file }) => resolve(file)).sort()).toEqual(testFilesIn(root).sort());
});

it('a test file is in the project "quick" unless its name has a kind suffix', () => {
  const hasKind = (file: string): boolean => basename(file).split('.').length > 3;
  expect(listed.filter(({ file, projectName }) => hasKind(file) === (projectName === 'quick'))).toEqual([]);
});

it('no test of the first tier needs a browser or containers', () => {
  const quick = listed.filter(({ projectName }) => isFirstTier(projectName));
  const needsMore = /from 'playwright[-]core'|SEAWORTHY_TEST_[D]OCKER/;
  expect(quick.filter(({ file }) => needsMore.test(readFileSync(file, 'utf8')))).toEqual([]);
});

describe.skipIf(process.platform === 'win32')('the stages of CI', () => {
  const script = read('.ci/run');
  const allStages = script.match(/(?<=^stage_)\w+/gm) ?? [];
  const stagesOfRelease = wordsOf(/^const STAGES = \[(.+)\]/m, 'tools/release/release.mjs');
  const stagesOfTag = [
    ...wordsOf(/^ +stage: \[(.+)\]/m, '.github/workflows/ci.yml'),
    ...wordsOf(/^ +stage: (\w+)$/m, '.github/workflows/release.yml'),
  ];

  it('contain every step that .ci/run defines', () => {
    const named = script.match(/(?<=^ +(?:check_|code_)?step ')[^']+/gm) ?? [];
    const kinds = script.match(/(?<=^ +nightly_tests \S+ )\S+/gm) ?? [];
    expect(new Set(namesOfSteps(allStages))).toEqual(
      new Set([...named, ...kinds.map((kind) => `${kind} tests`)]),
    );
  });

  it('have no test step that matches no test file', () => {
    const steps = stepsOf(allStages).filter(({ command }) => command.includes('--project'));
    expect(steps.filter((step) => !listed.some((file) => runs(step, file)))).toEqual([]);
  });

  it('run every test file for a tag, and skip only the stage "release"', () => {
    expect(read('.github/workflows/release.yml')).toContain('uses: ./.github/workflows/ci.yml');
    expect(filesLeftOutBy(stagesOfTag)).toEqual([]);
    expect(stepsLeftOutBy(stagesOfTag)).toEqual(namesOfSteps(['release']));
  });

  it('skip only the stage "tooling" and the second run of the operations scenario during a release', () => {
    expect(filesLeftOutBy(stagesOfRelease)).toEqual(listed.filter((file) => file.projectName === 'tooling'));
    expect(new Set(stepsLeftOutBy(stagesOfRelease))).toEqual(
      new Set([...namesOfSteps(['tooling']), 'operations in containers']),
    );
  });

  it('run no step twice in a release', () => {
    const names = namesOfSteps(stagesOfRelease);
    expect(names).toEqual([...new Set(names)]);
  });

  function stepsLeftOutBy(stages: readonly string[]): string[] {
    const names = namesOfSteps(stages);
    return namesOfSteps(allStages).filter((name) => !names.includes(name));
  }
});

it('the pattern of nightly tests in .ci/passed.sh matches exactly the files of the nightly projects', () => {
  const script = read('.ci/passed.sh');
  const pattern = new RegExp(/^NIGHTLY_TESTS='(.+)'$/m.exec(script)?.[1] ?? '');
  expect(listed.filter(({ file, projectName }) => pattern.test(file) !== isNightly(projectName))).toEqual([]);
});

it('the manual names every kind of test file', () => {
  const page = read('docs/internals/development.md');
  const kinds = new Set(listed.flatMap(({ file }) => basename(file).split('.').slice(1, -2)));
  expect([...kinds].filter((kind) => !page.includes(`\`*.${kind}.`))).toEqual([]);
});
