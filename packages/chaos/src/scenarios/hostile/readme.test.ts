import { readFile } from 'node:fs/promises';

import { expect, it } from 'vitest';

import { KINDS } from './kinds/index.ts';

it('the README says of every kind of careless clients what they do', async () => {
  const readme = await readFile(new URL('../../../README.md', import.meta.url), 'utf8');
  const flat = readme.replaceAll(/ +/g, ' ');
  for (const [name, { does }] of Object.entries(KINDS)) expect(flat).toContain(`| \`${name}\` | ${does} |`);
});
