import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { entryPointsOf, isInternal, PACKAGES, readExports, type Export } from './read-exports.ts';

const DOCS = join(PACKAGES, '..', 'docs');
const names = readdirSync(PACKAGES);

function lineOf({ name, isValue, tag }: Export): string {
  return `  ${isValue ? 'value' : 'type '} ${name}${tag === undefined ? '' : ` (${tag})`}\n`;
}

/** The words in the code blocks and code spans of the manual and of the packages' READMEs. */
function documentedNames(): Set<string> {
  const pages = [
    ...readdirSync(DOCS, { recursive: true, encoding: 'utf8' }).map((path) => join(DOCS, path)),
    ...names.map((name) => join(PACKAGES, name, 'README.md')),
  ].filter((path) => path.endsWith('.md'));
  const code = pages.flatMap((page) => readFileSync(page, 'utf8').match(/```[^]*?```|`[^`]+`/g) ?? []);
  return new Set(code.join(' ').match(/\w+/g));
}

const documented = documentedNames();

describe.each(names)('the package %s', (name) => {
  const entryPoints = [...entryPointsOf(name)];

  it('exports what its exports.txt lists; `npm run generate` renews the list', async () => {
    const sections = entryPoints.map(
      ([specifier, file]) =>
        `${specifier}${isInternal(file) ? ' (internal)' : ''}\n${readExports(file).map(lineOf).join('')}`,
    );
    await expect(sections.join('\n')).toMatchFileSnapshot(join(PACKAGES, name, 'exports.txt'));
  });

  it('exports no value that is neither on a page of the manual, nor internal, nor deprecated', () => {
    const undocumented = entryPoints
      .flatMap(([, file]) => (isInternal(file) ? [] : readExports(file)))
      .filter((each) => each.isValue && each.tag === undefined && !documented.has(each.name));
    expect(undocumented.map((each) => each.name)).toEqual([]);
  });
});
