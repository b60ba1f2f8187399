import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { formatNames, missingNames } from './names/name-list.ts';
import { publicNames } from './names/public-names.ts';
import { fileOf, releasesWith } from './releases.ts';

const releases = releasesWith('names.txt');
const current = await publicNames();

// The lists are not Vitest snapshots, so that updating snapshots cannot remove a name from them.
it.each(releases)('the public names of release %s still exist, at least as deprecated aliases', (release) => {
  expect(missingNames(readFileSync(fileOf(release, 'names.txt'), 'utf8'), current)).toEqual([]);
});

it('each release in the changelog after 0.1.0 is recorded', () => {
  const changelog = readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8');
  const versions = changelog.match(/(?<=^## )\d\S*/gm) ?? [];
  expect(versions.filter((version) => !releases.includes(version))).toEqual(['0.1.0']);
});

it('the comparison of public names reports a removed name, but not an added name', () => {
  const before = new Map(Object.entries({ 'command get': ['--raw', '--json'], 'route GET /': [] }));
  const after = new Map(Object.entries({ 'command get': ['--json', '--new'], 'command put': [] }));
  expect(missingNames(formatNames(before), after)).toEqual(['command get: --raw', 'route GET /']);
});
