import { existsSync, readdirSync, readFileSync } from 'node:fs';

import { codeSpans, ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { LAYERS, MAY_IMPORT, PAGE_MAY_IMPORT } from '../../.config/imports.js';

const root = new URL('../../', import.meta.url);
const entriesOf = (folder) => readdirSync(new URL(`${folder}/`, root), { withFileTypes: true });
const isSource = (name) => /(?<!\.test|\.test\.support)\.ts$/.test(name);

/** The folders and source files in `folder`. A folder is replaced by its content where `listed` names a part of it. */
function partsOf(folder, listed) {
  const within = (prefix) =>
    entriesOf(`${folder}/${prefix}`).flatMap((entry) => {
      const path = `${prefix}${entry.name}`;
      if (!entry.isDirectory()) return isSource(path) ? [path] : [];
      if (!listed.some((name) => name.startsWith(`${path}/`))) return [path];
      const parts = within(`${path}/`);
      // A listed folder stands for those of its parts that have no row of their own.
      return listed.includes(path) ? [path, ...parts.filter((part) => listed.includes(part))] : parts;
    });
  return within('').sort();
}

describe('the page on the architecture', () => {
  const page = ManualPage.read('internals/architecture.md');

  it.each([
    ['package', MAY_IMPORT],
    ['page', PAGE_MAY_IMPORT],
  ])('lets each %s import what ESLint allows', (column, allowed) => {
    const listed = page
      .rows(column)
      .map(([name, , imports]) => [codeSpans(name)[0], codeSpans(imports).sort()]);
    const enforced = Object.entries(allowed).map(([name, imports]) => [name, [...imports].sort()]);
    expect(Object.fromEntries(listed)).toEqual(Object.fromEntries(enforced));
  });

  it('lists every package', () => {
    const packages = entriesOf('packages').filter((entry) => entry.isDirectory());
    expect(Object.keys(MAY_IMPORT).sort()).toEqual(packages.map(({ name }) => name).sort());
  });
});

describe.each(Object.entries(LAYERS))('the layout of %s', (name, layers) => {
  const rows = ManualPage.read('internals/layout.md').section(name).rows();

  it('has the layers that ESLint enforces', () => {
    const listed = rows
      .filter(([layer]) => layer !== 'tests')
      .flatMap(([layer, paths]) => codeSpans(paths).map((path) => `${layer} ${path}`));
    expect(listed).toEqual(layers.flatMap((paths, at) => [paths].flat().map((path) => `${at + 1} ${path}`)));
  });

  it('has the folders that exist', () => {
    const listed = rows.flatMap(([, paths]) => codeSpans(paths)).sort();
    expect(listed).toEqual(partsOf(`packages/${name}/src`, listed));
  });
});

it('the page on the state machine lists its folders', () => {
  const folders = entriesOf('packages/kv-server/src/machine').filter((entry) => entry.isDirectory());
  const listed = ManualPage.read('internals/state-machine.md').section('Folders').names();
  expect(listed).toEqual(folders.map(({ name }) => name).sort());
});

it('the page on admission control lists its classes', () => {
  const folder = 'packages/kv-server/src/admission';
  const classes = entriesOf(folder)
    .filter(({ name }) => isSource(name))
    .flatMap(({ name }) => [
      ...readFileSync(new URL(`${folder}/${name}`, root), 'utf8').matchAll(/^export class (\w+)/gm),
    ])
    .map(([, name]) => name);
  const rows = ManualPage.read('internals/admission.md').rows('class');
  expect(rows.flatMap(([names]) => codeSpans(names)).sort()).toEqual(classes.sort());
});

it('the page on adding things names files that exist, each in the folder that was named last', () => {
  const missing = [];
  let folder = '';
  for (const span of codeSpans(ManualPage.read('internals/adding-things.md').text)) {
    if (/^(?:docs|packages\/[\w/-]+)$/.test(span)) folder = span;
    if (!/^[\w./-]+\.(?:ts|md)$/.test(span)) continue;
    const path = span.startsWith('docs/') ? span : `${folder}/${span}`;
    if (!existsSync(new URL(path, root))) missing.push(path);
  }
  expect(missing).toEqual([]);
});
