import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { defineConfig, type MarkdownRenderer } from 'vitepress';

import { fileAddress, repositoryAddress } from '../../../release/address/repository-address.ts';
import { linkOnSite, slugOf } from '../links.ts';
import { SEARCH } from '../search.ts';
import { sidebarOf } from '../sidebar.ts';

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const STORE = join(ROOT, 'store', 'site');
const REPOSITORY = repositoryAddress(ROOT);

/** Renders pages that were written for GitHub. */
function asOnGitHub(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('links-on-site', ({ tokens, env }) => {
    const { relativePath = '' } = (env ?? {}) as { relativePath?: string };
    let target: string | null = null;
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      if (token.type === 'link_open') {
        target = linkOnSite(relativePath, token.attrGet('href') ?? '', REPOSITORY);
        if (target === null) token.attrs = null;
        else token.attrSet('href', target);
      }
      // A link without a target is shown as plain text.
      if (token.type.startsWith('link_') && target === null) token.tag = 'span';
      // Vue would evaluate double braces in code.
      if (token.type === 'code_inline') token.attrSet('v-pre', '');
    }
  });
}

export default defineConfig({
  title: 'Seaworthy',
  description: 'A Raft key-value store in TypeScript, and the Jepsen-style runner that tests it.',
  srcDir: join(ROOT, 'docs'),
  outDir: join(STORE, 'html'),
  cacheDir: join(STORE, 'cache'),
  rewrites: { 'README.md': 'index.md' },
  // These are addresses of the reader's own servers.
  ignoreDeadLinks: 'localhostLinks',
  head: [
    ['link', { rel: 'icon', href: 'data:,' }],
    ['style', {}, readFileSync(join(ROOT, 'tools', 'docs', 'site', 'layout.css'), 'utf8')],
  ],
  markdown: { anchor: { slugify: slugOf }, attrs: { disable: true }, config: asOnGitHub },
  // The build puts the API reference and the report into this folder.
  vite: { publicDir: join(STORE, 'public'), build: { chunkSizeWarningLimit: 4_000 } },
  themeConfig: {
    nav: [
      { text: 'API reference', link: '/api/index.html', target: '_blank' },
      { text: 'A chaos report', link: '/report/index.html', target: '_blank' },
      ...(REPOSITORY === null ? [] : [{ text: 'Changes', link: fileAddress(REPOSITORY, 'CHANGELOG.md') }]),
    ],
    sidebar: sidebarOf(readFileSync(join(ROOT, 'docs', 'README.md'), 'utf8')),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, miniSearch: SEARCH } },
    socialLinks: REPOSITORY === null ? [] : [{ icon: 'github', link: REPOSITORY }],
  },
});
