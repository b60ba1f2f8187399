// The examples of a release's manual are kept in one file, with a section for each page.
import { ManualPage } from '@seaworthy/test-support';

import { LIBRARY_PAGES, STORE_PAGES } from '../docs/manual-pages.test.support.ts';

export function examplesOf(read: (path: string) => ManualPage): string {
  const sectionOf = (path: string): string =>
    [
      `## ${path}\n`,
      ...read(path)
        .blocks('ts')
        .map((code) => `\`\`\`ts\n${code}\`\`\`\n`),
    ].join('\n');
  return [...STORE_PAGES, ...LIBRARY_PAGES].map(sectionOf).join('\n');
}

/** Returns the examples of each page, keyed by the page's path. */
export function readExamples(markdown: string): Map<string, ManualPage> {
  const all = ManualPage.of(markdown);
  return new Map([...markdown.matchAll(/^## (.+)$/gm)].map(([, path = '']) => [path, all.section(path)]));
}
