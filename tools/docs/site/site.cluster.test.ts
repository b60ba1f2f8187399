// The whole site takes over a minute to build, so these tests try each part of the build on a small input.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { createMarkdownRenderer, resolveConfig } from 'vitepress';
import { afterAll, expect, it } from 'vitest';

import { writeApiReference, writeReport } from './generated-pages.ts';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const scratch = mkdtempSync(join(tmpdir(), 'seaworthy-site-'));
afterAll(() => rmSync(scratch, { recursive: true }));

it('the site build writes the API reference of a package', () => {
  writeApiReference(join(scratch, 'api'), '--entryPoints', join(HERE, '../../../packages/transport-ws'));
  expect(readFileSync(join(scratch, 'api', 'index.html'), 'utf8')).toContain('@seaworthy/transport-ws');
});

it('the site build writes the report of the stored run', () => {
  writeReport(join(scratch, 'report.html'), join(scratch, 'run'));
  const page = readFileSync(join(scratch, 'report.html'), 'utf8');
  expect(/<title>(\w+)/.exec(page)?.[1]).toBe('Invalid');
});

it("the site's configuration renders a link of the manual as a link to the HTML page", async () => {
  const { srcDir, markdown, pages } = await resolveConfig(HERE, 'build', 'production');
  expect(pages).toContain('guides/leases-and-locks.md');
  const renderer = await createMarkdownRenderer(srcDir, markdown);
  const html = renderer.render('[Start](../start.md)', { relativePath: 'guides/leases-and-locks.md' });
  expect(html).toContain('href="/start.html"');
});
