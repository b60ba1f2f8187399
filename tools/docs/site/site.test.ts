import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { deadLinks } from './dead-links.ts';
import { linkOnSite } from './links.ts';
import { sidebarOf } from './sidebar.ts';

const REPOSITORY = 'https://git.example/a/b';

it.each([
  ['from-etcd.md#alarms', '/guides/from-etcd.md#alarms'],
  ['../README.md#contribute', '/index.md#contribute'],
  ['../../docker/chart', `${REPOSITORY}/blob/main/docker/chart`],
  ['#here', '#here'],
  ['https://example.com/a.md', 'https://example.com/a.md'],
])('the link %s in a guide becomes %s on the site', (link, expected) => {
  expect(linkOnSite('guides/leases-and-locks.md', link, REPOSITORY)).toBe(expected);
});

it('a link that leaves the manual is dropped if the repository has no address', () => {
  expect(linkOnSite('start.md', '../docker/chart', null)).toBeNull();
});

it("the sidebar is built from the manual's index", () => {
  const index = [
    '## Use',
    '- [Start](start.md) is first.',
    '### Look up',
    '- [The `kv` command](reference/cli.md)',
    '- [Changes](../CHANGELOG.md)',
  ];
  expect(sidebarOf(index.join('\n'))).toMatchObject([
    {
      text: 'Use',
      items: [
        { text: 'Start', link: '/start' },
        { text: 'Look up', items: [{ text: 'The kv command', link: '/reference/cli' }] },
      ],
    },
  ]);
});

it('the link check finds links to missing pages, anchors and images, and links that leave the base path', () => {
  const site = mkdtempSync(join(tmpdir(), 'seaworthy-site-'));
  onTestFinished(() => rmSync(site, { recursive: true }));
  const alive = ['/base/', './a.html#top', '#top', 'https://example.com/gone'];
  const dead = ['/base/api/index.html', '../index.html#gone', '/other/index.html'];
  const links = [...alive, ...dead].map((link) => `<a class="x" href="${link}">`).join('');
  mkdirSync(join(site, 'guides'));
  writeFileSync(join(site, 'index.html'), '<img src="gone.png">');
  writeFileSync(join(site, 'guides', 'a.html'), `<h1 id="top">${links}`);
  expect(deadLinks(site, '/base/').sort()).toEqual(
    [...dead.map((link) => `guides/a.html: ${link}`), 'index.html: gone.png'].sort(),
  );
});
