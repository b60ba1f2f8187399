import { expect, it } from 'vitest';

import { unreleasedNotes, withRelease } from './release-notes.mjs';

const changelog = (notes) => `# Changelog\n\n## Unreleased\n\n${notes}## 0.1.0\n\nThe first release.\n`;

it('a release moves the unreleased notes to the new version, and keeps the older notes', () => {
  const before = changelog('### New\n\n- `$&` in keys\n\n');
  expect(unreleasedNotes(before)).toBe('### New\n\n- `$&` in keys');
  expect(withRelease(before, '0.2.0')).toBe(changelog('## 0.2.0\n\n### New\n\n- `$&` in keys\n\n'));
  expect(unreleasedNotes('## Unreleased\n\n- One\n- Two\n')).toBe('- One\n- Two');
});

it.each([changelog(''), changelog('### New\n\n<!-- to do -->\n\n'), '## 0.1.0\n\nOld.\n', ''])(
  'a release refuses a changelog without unreleased notes: %j',
  (text) => expect(() => unreleasedNotes(text)).toThrow('no notes under "## Unreleased"'),
);
