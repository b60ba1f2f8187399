import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import { describe, expect, it } from 'vitest';

import { entryPointsOf, isInternal, PACKAGES, readExports, type Export } from './read-exports.ts';

const names = readdirSync(PACKAGES);

function lineOf({ name, isValue, tag }: Export): string {
  return `  ${isValue ? 'value' : 'type '} ${name}${tag === undefined ? '' : ` (${tag})`}\n`;
}

describe.each(names)('the package %s', (name) => {
  const entryPoints = [...entryPointsOf(name)];

  it('exports exactly what its exports.txt lists (`npm run generate` updates the list)', async () => {
    const sections = entryPoints.map(
      ([specifier, file]) =>
        `${specifier}${isInternal(file) ? ' (internal)' : ''}\n${readExports(file).map(lineOf).join('')}`,
    );
    await expect(sections.join('\n')).toMatchFileSnapshot(join(PACKAGES, name, 'exports.txt'));
  });
});
