import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { formatNames, missingNames } from './names/name-list.ts';
import { publicNames } from './names/public-names.ts';
import { RELEASED_NAMES, releasesWith } from './releases.ts';

// The list is not a Vitest snapshot, so that updating snapshots cannot remove a name from it.
it('the public names of the last release still exist', async () => {
  expect(missingNames(readFileSync(RELEASED_NAMES, 'utf8'), await publicNames())).toEqual([]);
});

it('each release in the changelog after 0.1.0 is recorded', () => {
  const changelog = readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8');
  const versions = changelog.match(/(?<=^## )\d\S*/gm) ?? [];
  const releases = releasesWith('store.json.br');
  expect(versions.filter((version) => !releases.includes(version))).toEqual(['0.1.0']);
});

it('the comparison of public names reports a removed name, but not an added name', () => {
  const before = new Map(Object.entries({ 'command get': ['--raw', '--json'], 'route GET /': [] }));
  const after = new Map(Object.entries({ 'command get': ['--json', '--new'], 'command put': [] }));
  expect(missingNames(formatNames(before), after)).toEqual(['command get: --raw', 'route GET /']);
});
