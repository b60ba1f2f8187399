import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { PACKAGES, publicEntryPointsOf, readExports, type Export } from './read-exports.ts';

const names = readdirSync(PACKAGES);

/** Each word that the manual for users sets as code, in a block or within a sentence. */
function namesInManual(): Set<string> {
  const docs = join(PACKAGES, '../docs');
  const pages = [
    ...readdirSync(docs, { recursive: true, encoding: 'utf8' })
      .filter((page) => page.endsWith('.md') && !page.startsWith('internals'))
      .map((page) => join(docs, page)),
    ...names.map((name) => join(PACKAGES, name, 'README.md')),
  ];
  const code = pages.flatMap((page) => readFileSync(page, 'utf8').match(/```[^]*?```|`[^`]+`/g) ?? []);
  return new Set(code.join('\n').match(/\w+/g));
}

function lineOf({ name, isValue }: Export): string {
  return `  ${isValue ? 'value' : 'type '} ${name}\n`;
}

const shown = namesInManual();

describe.each(names)('the package %s', (name) => {
  const entryPoints = [...publicEntryPointsOf(name)];

  it('exports exactly what its exports.txt lists (`npm run generate` updates the list)', async () => {
    const sections = entryPoints.map(
      ([specifier, file]) => `${specifier}\n${readExports(file).map(lineOf).join('')}`,
    );
    await expect(sections.join('\n')).toMatchFileSnapshot(join(PACKAGES, name, 'exports.txt'));
  });

  it('exports only values that the manual shows', () => {
    const values = entryPoints.flatMap(([, file]) => readExports(file).filter(({ isValue }) => isValue));
    expect(values).not.toEqual([]);
    expect(values.map((value) => value.name).filter((value) => !shown.has(value))).toEqual([]);
  });
});
