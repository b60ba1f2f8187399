import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { chromium, type Page } from 'playwright-core';
import { preview } from 'vite';
import { beforeAll, describe, expect, it } from 'vitest';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const VITEPRESS = join(HERE, '..', '..', '..', 'node_modules', 'vitepress', 'bin', 'vitepress.js');
const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium';

/** Runs in the page. */
const HIDDEN_CONTENT = `[
  ...[...document.querySelectorAll('html, .vp-doc table')]
    .filter((box) => box.scrollWidth > box.clientWidth + 1)
    .map((box) => box.scrollWidth - box.clientWidth + ' px out of sight: ' + box.innerText.slice(0, 50)),
  ...[...document.querySelectorAll('.language-mermaid, .language-dot, .language-plantuml')].map(() => 'a diagram as source'),
  ...[...document.images].filter((image) => image.naturalWidth === 0).map((image) => 'no image: ' + image.alt),
]`;

describe.skipIf(!existsSync(executablePath))('the site at 1,300 px', () => {
  let [outDir, address] = ['', ''];
  let page: Page;

  beforeAll(async () => {
    outDir = mkdtempSync(join(tmpdir(), 'seaworthy-site-'));
    const env = { ...process.env, NODE_ENV: 'production' };
    await promisify(execFile)(process.execPath, [VITEPRESS, 'build', HERE, '--outDir', outDir], { env });
    const server = await preview({
      configFile: false,
      appType: 'mpa',
      build: { outDir },
      preview: { host: '127.0.0.1', port: 0 },
    });
    const browser = await chromium.launch({ executablePath });
    address = server.resolvedUrls?.local[0] ?? '';
    page = await browser.newPage({ viewport: { width: 1300, height: 900 } });
    return async () => {
      await browser.close();
      await server.close();
      rmSync(outDir, { recursive: true });
    };
  }, 600_000);

  it('hides no column of a table, and shows no diagram as its source', { timeout: 600_000 }, async () => {
    const files = readdirSync(outDir, { recursive: true, encoding: 'utf8' }).filter((file) =>
      /^(?!api|report).*\.html$/.test(file),
    );
    const hidden: string[] = [];
    for (const file of files) {
      await page.goto(address + file);
      const found = await page.evaluate<string[]>(`document.fonts.ready.then(() => ${HIDDEN_CONTENT})`);
      hidden.push(...found.map((what) => `${file}: ${what}`));
    }
    expect(files.length).toBeGreaterThan(40);
    expect(hidden).toEqual([]);
  });

  it.each([
    ['--time-limit', '/reference/chaos.html#faults'],
    ['--election-timeout-ms', '/reference/configuration.html#raft'],
  ])('lists the definition of %s first in the search results', async (flag, link) => {
    await page.goto(address, { waitUntil: 'networkidle' });
    await page.locator('#local-search button').click();
    await page.locator('#localsearch-input').fill(flag);
    await expect
      .poll(() => page.locator('a.result').first().getAttribute('href'), { timeout: 30_000 })
      .toBe(link);
  });
});
