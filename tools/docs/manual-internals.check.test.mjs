import { existsSync, readdirSync } from 'node:fs';

import { codeSpans, ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { LAYERS, MAY_IMPORT, PAGE_MAY_IMPORT } from '../../.config/imports.js';
import { code, inOrderOf, listNames, PageTables, UNWRITTEN } from './tables/page-tables.test.support.ts';

const root = new URL('../../', import.meta.url);
const entriesOf = (folder) => readdirSync(new URL(`${folder}/`, root), { withFileTypes: true });
const isSource = (name) => /(?<!\.test|\.test\.support)\.ts$/.test(name);

/**
 * The folders and source files in `folder`. If `listed` names something inside a folder, that folder is replaced by its
 * contents.
 */
function partsOf(folder, listed) {
  const within = (prefix) =>
    entriesOf(`${folder}/${prefix}`).flatMap((entry) => {
      const path = `${prefix}${entry.name}`;
      if (!entry.isDirectory()) return isSource(path) ? [path] : [];
      if (!listed.some((name) => name.startsWith(`${path}/`))) return [path];
      const parts = within(`${path}/`);
      // A listed folder covers those of its contents that have no row of their own.
      return listed.includes(path) ? [path, ...parts.filter((part) => listed.includes(part))] : parts;
    });
  return within('').sort();
}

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

/** The rows of one layer, with the descriptions of the `existing` rows. Paths that shared a row still share it. */
function rowsOfLayer(number, paths, existing) {
  const rowOf = (path) => existing.find(([, listed]) => codeSpans(listed).includes(path));
  return [...new Set(paths.map(rowOf))].map((row) => [
    String(number),
    paths
      .filter((path) => rowOf(path) === row)
      .map(code)
      .join(', '),
    row?.[2] ?? UNWRITTEN,
  ]);
}

describe('the page on the layout', () => {
  const page = new PageTables('docs/internals/architecture.md');
  for (const [name, layers] of Object.entries(LAYERS)) {
    const table = page.first('layer', name);
    table.rows = [
      ...layers.flatMap((paths, at) => rowsOfLayer(at + 1, [paths].flat(2), table.rows)),
      ...table.rows.filter(([layer]) => layer === 'tests'),
    ];
  }

  it('has the layers that ESLint enforces', () => page.expectUpToDate());

  it.each(Object.keys(LAYERS))('has the folders that exist in %s', (name) => {
    const listed = page
      .first('layer', name)
      .rows.flatMap(([, paths]) => codeSpans(paths))
      .sort();
    expect(listed).toEqual(partsOf(`packages/${name}/src`, listed));
  });
});

it('the page on the state machine lists its folders', () => {
  const folders = entriesOf('packages/kv-server/src/machine').filter((entry) => entry.isDirectory());
  const listed = ManualPage.read('internals/architecture.md#the-state-machine').names();
  expect(listed).toEqual(folders.map(({ name }) => name).sort());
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
