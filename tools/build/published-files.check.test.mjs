import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';

import { publishedFiles } from './published-files.mjs';

const PACKAGES = fileURLToPath(new URL('../../packages', import.meta.url));

/** Programs that a package starts as processes, by a path that is not written out in its sources. */
const PROGRAMS = {
  chaos: [
    'src/cli/test-instance-program.ts',
    'src/seaworthy/naive/naive-server.ts',
    'src/runner/environment/process/cleanup/watchdog.ts',
  ],
};

/** The TypeScript files that are reachable from the entry points, the command and the programs of a package. */
function usedSources(name) {
  const read = (path) => readFileSync(join(PACKAGES, name, path), 'utf8');
  const entryPoints = [...read('package.json').matchAll(/"\.\/(src\/[^"]+\.ts)"/g)].map(([, path]) => path);
  const used = new Set();
  const visit = (path) => {
    if (used.has(path) || !existsSync(join(PACKAGES, name, path))) return;
    used.add(path);
    for (const [, relative] of read(path).matchAll(/'(\.\.?\/[\w./-]+\.ts)'/g))
      visit(posix.join(posix.dirname(path), relative));
  };
  [...entryPoints, 'src/cli.ts', ...(PROGRAMS[name] ?? [])].forEach(visit);
  return [...used];
}

describe.each(readdirSync(PACKAGES))('the package %s', (name) => {
  const published = publishedFiles(join(PACKAGES, name));
  const used = usedSources(name);

  it('publishes exactly the sources that it uses, except for generated files', () => {
    const sources = published.filter((path) => /^src\/.*\.ts$/.test(path));
    expect(sources).toEqual(used.filter((path) => !path.endsWith('.generated.ts')).sort());
  });

  it('publishes no compiled code of unused sources', () => {
    const unused = published
      .filter((path) => /^dist\/.*\.js$/.test(path))
      .map((path) => path.replace(/^dist(.*)\.js$/, 'src$1.ts'))
      .filter((source) => existsSync(join(PACKAGES, name, source)) && !used.includes(source));
    expect(unused).toEqual([]);
  });
});
