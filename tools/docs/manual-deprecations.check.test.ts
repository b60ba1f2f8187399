import { readdirSync, readFileSync } from 'node:fs';

import { ManualPage } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

/** A `@deprecated` comment with the successor that it names, and the name of the declaration below it. */
const DEPRECATION =
  /@deprecated Use (?:\{@link |`)(?:\w+\.)?(\w+).*\n\s*(?:export \w+ |readonly |get |async |\w+ as )?(\w+)/g;

it('the page on stability lists every deprecated name with its successor', () => {
  const packages = new URL('../../packages/', import.meta.url);
  const actual = readdirSync(packages).flatMap((name) => {
    const sources = new URL(`${name}/src/`, packages);
    return readdirSync(sources, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts'))
      .flatMap((path) => [...readFileSync(new URL(path, sources), 'utf8').matchAll(DEPRECATION)])
      .map(([, successor, old]) => `\`${old}\` \`${successor}\``);
  });
  const listed = ManualPage.read('reference/stability.md')
    .rows('deprecated')
    .map((row) => row.join(' ').replace(/\w+\./, ''));
  expect(new Set(listed)).toEqual(new Set(actual));
});
