import { existsSync, readdirSync } from 'node:fs';

import { codeSpans, ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { LAYERS, MAY_IMPORT, PAGE_MAY_IMPORT } from '../../.config/imports.js';
import { inOrderOf, listNames, PageTables } from './tables/page-tables.test.support.ts';

const root = new URL('../../', import.meta.url);
const entriesOf = (folder) => readdirSync(new URL(`${folder}/`, root), { withFileTypes: true });

describe('the page on the architecture', () => {
  it('lists the same allowed imports for each package and page as ESLint enforces', async () => {
    const page = new PageTables('docs/internals/architecture.md');
    for (const [column, allowed] of Object.entries({ package: MAY_IMPORT, page: PAGE_MAY_IMPORT })) {
      listNames(page.all(column), Object.keys(allowed));
      for (const row of page.first(column).rows)
        row[2] = inOrderOf(row[2], allowed[codeSpans(row[0])[0]]).join(', ') || 'nothing';
    }
    await page.expectUpToDate();
  });

  it('lists every package', () => {
    const packages = entriesOf('packages').filter((entry) => entry.isDirectory());
    expect(Object.keys(MAY_IMPORT).sort()).toEqual(packages.map(({ name }) => name).sort());
  });
});

// ESLint reports a file that is in no layer, but not a layer without files.
it.each(Object.entries(LAYERS))('every layer of %s exists', (name, layers) => {
  const isMissing = (path) => !existsSync(new URL(`packages/${name}/src/${path}`, root));
  expect(layers.flat(2).filter(isMissing)).toEqual([]);
});

it('the page on adding things names only files that exist', () => {
  const missing = [];
  let folder = '';
  for (const span of codeSpans(ManualPage.read('internals/development.md#adding-a-feature').text)) {
    if (/^(?:docs|packages\/[\w/-]+)$/.test(span)) folder = span;
    if (!/^[\w./-]+\.(?:ts|md)$/.test(span)) continue;
    const path = span.startsWith('docs/') ? span : `${folder}/${span}`;
    if (!existsSync(new URL(path, root))) missing.push(path);
  }
  expect(missing).toEqual([]);
});
