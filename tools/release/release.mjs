// Makes a release from a clean checkout. It builds and tests the checkout, and sets the new version in every package,
// the image, the chart and CHANGELOG.md. Then it records the release's public names and data, commits, and creates a
// tag. Pushing the tag publishes the release (.github/workflows/release.yml).
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { releaseVersion } from 'nx/release/index.js';

import { unreleasedNotes, withRelease } from './release-notes.mjs';
import { withoutNx } from './without-nx.mjs';

const USAGE = `usage: npx nx run tools:release --bump major|minor|patch|X.Y.Z [--dry-run] [--skip-tests]

A step of the tests that has passed for these files is not repeated, so the command can be interrupted.

  --dry-run      builds, tests and prints the notes: no file, commit or tag changes
  --skip-tests   leaves out CI, the rolling upgrade and the comparison of speed, for a commit that has passed them`;

/** The stages that test the product. The workflow that the tag starts also runs the stage `tooling`. */
const STAGES = ['check', 'unit', 'integration', 'system', 'extended', 'release'];

/**
 * For each file that nx does not update, a pattern for the text before the version. The Kubernetes manifest is edited
 * so that it matches what the chart would render.
 */
const VERSIONED = {
  'docker/Dockerfile': /^(ARG VERSION=).+$/gm,
  'docker/chart/Chart.yaml': /^((?:version|appVersion): ).+$/gm,
  'docker/kubernetes.yaml': /(image: "?seaworthy-server:)[\w.-]+/g,
};

process.chdir(fileURLToPath(new URL('../..', import.meta.url)));

try {
  await release(options());
} catch (cause) {
  console.error(`release: ${cause.message}`);
  process.exitCode = 1;
}

function options() {
  const { values } = parseArgs({
    options: {
      bump: { type: 'string' },
      'dry-run': { type: 'boolean', default: false },
      'skip-tests': { type: 'boolean', default: false },
    },
  });
  if (!/^(major|minor|patch|\d+\.\d+\.\d+(-[\w.]+)?)$/.test(values.bump ?? ''))
    throw new Error(`which one?\n${USAGE}`);
  if (/^\d/.test(values.bump)) checkIsNewer(values.bump);
  return values;
}

function checkIsNewer(version) {
  const current = JSON.parse(readFileSync('package.json', 'utf8')).version;
  // A release comes after its prereleases.
  const sortKey = (text) => (text.includes('-') ? text.replace('-', ' a ') : `${text} b`);
  if (sortKey(version).localeCompare(sortKey(current), 'en', { numeric: true }) <= 0)
    throw new Error(`--bump: expected a version after ${current}, found ${version}`);
}

async function release({ bump, 'dry-run': dryRun, 'skip-tests': skipTests }) {
  const changed = git('status', '--porcelain');
  if (changed !== '') throw new Error(`there are changes that are not committed:\n${changed}`);
  const changelog = existsSync('CHANGELOG.md') ? readFileSync('CHANGELOG.md', 'utf8') : '';
  const notes = unreleasedNotes(changelog);

  if (skipTests) show('npm', 'run', 'build');
  else show('env', 'CI_RESUME=1', 'bash', '.ci/run', ...STAGES);

  const { workspaceVersion: version } = await releaseVersion({
    specifier: bump,
    dryRun,
    gitCommit: false,
    gitTag: false,
  });
  if (!version) throw new Error('nx gave no version');
  const tag = `v${version}`;
  if (git('tag', '--list', tag) !== '') throw new Error(`there is a tag ${tag} already`);

  if (dryRun) {
    console.log(`\nThe notes:\n\n${notes}\n\nNothing was written. Without --dry-run, this becomes ${tag}.`);
    return;
  }
  writeFileSync('CHANGELOG.md', withRelease(changelog, version));
  for (const [file, pattern] of Object.entries(VERSIONED))
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(pattern, (_, before) => `${before}${version}`),
    );
  show('npx', 'prettier', '--write', 'CHANGELOG.md');
  record(version);
  git('commit', '--all', '--message', `Release ${version}`);
  git('tag', '--annotate', tag, '--message', `Release ${version}`);
  console.log(`\n${tag} is committed and tagged. To publish it: git push --follow-tags`);
}

/**
 * Records the names and data that later releases must keep supporting, and checks that the tests can open those data.
 */
function record(version) {
  try {
    // Build again, because the bundled commands contain the version, and write it into backups.
    show('npm', 'run', 'build');
    show('npx', 'tsx', 'tools/release/record.ts', version);
    git('add', 'tools/release/testdata');
    show('npx', 'vitest', 'run', '--root', 'tools', 'released-data', '-t', ` of ${version} `);
  } catch (cause) {
    throw new Error(`${cause.message}\nNothing was committed. To start again: git reset --hard`, { cause });
  }
}

function git(...args) {
  return execFileSync('git', args, { encoding: 'utf8', maxBuffer: 1 << 28 }).trim();
}

function show(command, ...args) {
  console.log(`\n> ${command} ${args.join(' ')}`);
  execFileSync(command, args, { stdio: 'inherit', env: withoutNx() });
}
