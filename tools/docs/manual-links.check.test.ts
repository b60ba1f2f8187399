import { posix } from 'node:path';

import { anchorOf, codeSpans } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { files, findings, pages, read } from '../checks/repository-files.test.support.ts';

const paths = new Set(
  files.flatMap((file) => file.split('/').map((_, at, parts) => parts.slice(0, at + 1).join('/'))),
).add('.');

const HAS_SCHEME = /^[a-z]+:/;

function withoutFences(markdown: string): string {
  return markdown.replaceAll(/^ *(`{3,}).*\n[^]*?^ *\1$/gm, '');
}

/** The targets of inline links, images and link definitions. */
function linksOf(page: string): string[] {
  const prose = withoutFences(read(page)).replaceAll(/`[^`]*`/g, '');
  return [...prose.matchAll(/\]\(<?([^)\s>]+)|^\[[^\]]+\]: +(\S+)/gm)].map(
    ([, inline, defined]) => inline ?? defined ?? '',
  );
}

/** The anchors that GitHub gives the headings of a page. */
function anchorsOf(page: string): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of withoutFences(read(page)).matchAll(/^#+ +(.*)$/gm)) {
    const slug = anchorOf(heading);
    let anchor = slug;
    for (let count = 1; anchors.has(anchor); count++) anchor = `${slug}-${count}`;
    anchors.add(anchor);
  }
  return anchors;
}

/**
 * The target of a page's link, relative to the root of the repository. `null` if the link leads out of the repository.
 */
function resolve(page: string, link: string): string | null {
  if (HAS_SCHEME.test(link)) return null;
  return link.startsWith('#') ? `${page}${link}` : posix.join(posix.dirname(page), link);
}

/** @param target a path from the root of the repository, with or without an anchor. */
function exists(target: string): boolean {
  const [written = '', anchor] = decodeURI(target).split('#');
  const path = posix.normalize(written).replace(/\/$/, '');
  if (!paths.has(path)) return false;
  if (anchor === undefined || anchor === 'readme' || /^L\d/.test(anchor)) return true;
  const page = path.endsWith('.md') ? path : posix.join(path, 'README.md');
  return paths.has(page) && anchorsOf(page).has(anchor);
}

describe('the manual', () => {
  it('has no broken links or anchors', () => {
    const broken = (page: string): string[] =>
      linksOf(page).filter((link) => !exists(resolve(page, link) ?? '.'));
    expect(findings(pages, broken)).toEqual([]);
  });

  it('never makes npx download an unrelated package that has the same name as one of our commands', () => {
    const packages: Record<string, string> = {
      seaworthy: 'client',
      'seaworthy-server': 'kv-server',
      'seaworthy-chaos': 'chaos',
      porcupine: 'porcupine',
    };
    const uninstalled = (page: string): string[] =>
      [...read(page).matchAll(/npx (porcupine|seaworthy[\w-]*)/g)].flatMap(
        ({ 1: command = '', index, input }) => {
          const install = new RegExp(`npm ci|npm install .*/packages/${packages[command]}`);
          return install.test(input.slice(0, index)) ? [] : [command];
        },
      );
    expect(findings(pages, uninstalled)).toEqual([]);
  });

  it('has every page in its index', () => {
    const index = 'docs/README.md';
    const listed = new Set([index, ...linksOf(index).map((link) => resolve(index, link)?.split('#')[0])]);
    expect(pages.filter((page) => page.startsWith('docs/') && !listed.has(page))).toEqual([]);
  });

  it('names only paths of the repository that exist', () => {
    const isPath = /^(?:packages|tools|docs|docker|\.config|\.ci|\.github)\/[\w./-]*$/;
    const isBuilt = /\/(?:dist|bundle|node_modules)(?:\/|$)|\.generated\./;
    const missing = (page: string): string[] => {
      const text = read(page);
      const commands = [...text.matchAll(/^```(?:sh|console)\n([^]*?)^```/gm)].map(([, code = '']) => code);
      const words = [...codeSpans(withoutFences(text)), ...commands].flatMap((code) => code.split(/\s+/));
      return words.filter((word) => isPath.test(word) && !isBuilt.test(word) && !exists(word));
    };
    // Release notes may name what no longer exists.
    expect(
      findings(
        pages.filter((page) => page !== 'CHANGELOG.md'),
        missing,
      ),
    ).toEqual([]);
  });

  it('contains every page that the source and configuration files refer to', () => {
    const sources = files.filter((file) => !/\.(?:md|png|xz|gz)$|\/testdata\//.test(file));
    const mention = /(?<![\w-])(?:docs|packages\/porcupine\/proofs)\/[\w/-]+\.md(?:#[\w-]+)?/g;
    const broken = (file: string): string[] =>
      (read(file).match(mention) ?? []).filter((found) => !exists(found));
    expect(findings(sources, broken)).toEqual([]);
  });
});
