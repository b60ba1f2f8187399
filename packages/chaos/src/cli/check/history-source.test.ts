import { readFile, writeFile } from 'node:fs/promises';

import { expect, it } from 'vitest';

import { checkText, temporaryFile } from './check.test.support.ts';

it('check --html replaces an earlier visualization, but no other file', async () => {
  const history = ['invoke', 'ok']
    .map((type) => JSON.stringify({ process: 0, type, f: 'write', value: 1 }))
    .join('\n');
  const html = await temporaryFile('picture.html');
  const draw = (): ReturnType<typeof checkText> => checkText(history, `--model register --html ${html}`);
  expect([(await draw()).code, (await draw()).code]).toEqual([0, 0]);
  await writeFile(html, history);
  expect((await draw()).out).toContain('exists and is not a visualization');
  expect(await readFile(html, 'utf8')).toBe(history);
});
