import { readdirSync, readFileSync } from 'node:fs';

import { codeSpans } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { DEFECTS, WORKLOADS, type DefectName } from '../../detection/other-systems/matrix/defects.ts';
import { isInMatrix } from '../../detection/other-systems/matrix/trial.ts';
import { code, listNames, PageTables, UNWRITTEN } from './page-tables.test.support.ts';

/** The titles of a file's tests, as they are written in its source. */
function titlesIn(source: string): string[] {
  return [...source.matchAll(/\bit(?:\.each\([^)]*\))?\(\s*(['`])((?:\\.|(?!\1).)*)\1/g)].map(
    ([, , title = '']) => title,
  );
}

it('the index of Raft’s scenarios has every lab test', async () => {
  const page = new PageTables('packages/core/scenarios/lab.md');
  const folder = new URL('../../../packages/core/src/scenarios/', import.meta.url);
  const named = page.all('scenario').flatMap(({ rows }) => rows.flatMap(([, , proofs]) => codeSpans(proofs)));
  const files = readdirSync(folder).filter((file) => file.startsWith('lab-') && file.endsWith('.test.ts'));
  for (const file of files) {
    const titles = titlesIn(readFileSync(new URL(file, folder), 'utf8'));
    expect(titles, file).not.toEqual([]);
    for (const proof of titles.map((title) => `scenarios/${file} › ${title}`))
      if (!named.includes(proof)) page.first('scenario').rows.push([UNWRITTEN, 'own', code(proof), '']);
  }
  await page.expectUpToDate();
});

it('the manual describes every defect, and says which workload detects it', async () => {
  const page = new PageTables('docs/reference/chaos-detection.md');
  page.first('defect').rows = Object.entries(DEFECTS).map(([name, { on, does }]) => {
    const detecting = WORKLOADS.filter((workload) => isInMatrix(name as DefectName, workload));
    const listed = detecting.length === WORKLOADS.length ? 'all' : detecting.map(code).join(', ');
    return [code(name), `the ${on} ${does}`, listed];
  });
  listNames(page.all('workload', 'What a workload cannot detect'), WORKLOADS);
  await page.expectUpToDate();
});
