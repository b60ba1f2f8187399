import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ManualPage } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

const packages = fileURLToPath(new URL('../../packages', import.meta.url));
const FOLDERS = ['kv-server/src/page', 'chaos/src/seaworthy/live/page'];

it('the manual quotes only labels that the console has', () => {
  const source = FOLDERS.flatMap((folder) =>
    readdirSync(join(packages, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !file.includes('.test.'))
      .map((file) => readFileSync(join(packages, folder, file), 'utf8')),
  ).join('\n');
  const guide = ManualPage.read('operating/monitoring.md#the-console').text.replaceAll(/\s+/g, ' ');
  const labels = guide.match(/(?<=“)[^”]+/g) ?? [];
  expect(labels).not.toEqual([]);
  expect(labels.filter((label) => !source.includes(`${label}'`))).toEqual([]);
});
