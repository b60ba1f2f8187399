import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { chromium, type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { liveCommand } from '../../cli/live-command.ts';

const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium';
const isThere = existsSync(executablePath);

describe.skipIf(!isThere)(
  `the live page with faults, in a browser${isThere ? '' : ` (skipped: no ${executablePath}; set CHROMIUM_PATH)`}`,
  () => {
    const end = new AbortController();
    let browser: Browser;
    let page: Page;
    let url: string;
    let over: Promise<void>;
    const trouble: string[] = [];

    beforeAll(async () => {
      url = await new Promise<string>((resolve, reject) => {
        const print = (text: string): void => {
          const found = /http:\S+/.exec(text)?.[0];
          if (found !== undefined) resolve(found);
        };
        over = liveCommand({ nodes: 5, port: 0, rate: 50, env: 'local', signal: end.signal, print });
        over.catch(reject);
      });
      browser = await chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] });
      page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
      page.on('pageerror', (error) => trouble.push(error.message));
      await page.goto(url);
    }, 60_000);

    afterAll(async () => {
      await browser.close();
      end.abort();
      await over;
    }, 240_000);

    const press = (name: string): Promise<void> =>
      page.getByRole('button', { name, exact: true }).first().click();
    const learned = async (): Promise<void> => {
      try {
        await page.locator('.learned').waitFor();
      } catch {
        throw new Error(`nothing was learned from: ${await page.locator('.lesson').innerText()}`);
      }
    };

    it('teaches why a minority refuses, on a real cluster', async () => {
      await page.getByText(/leads term \d+\. All 5 nodes up; 2 more may fail/).waitFor();
      // The leader may change before the answer is given.
      const answer = async (): Promise<boolean> => {
        const [leader = ''] = (await page.textContent('h1'))?.split(' ') ?? [];
        if (/^n\d$/.test(leader)) await press(leader);
        return await page.locator('.learned').isVisible();
      };
      await until('the lesson to accept the leader', answer);
      for (const action of [
        'Write colour = blue',
        'Stop the leader',
        'Start it',
        'Cut them off, and write green there',
        'Write colour = red there',
        'Heal all',
        'Stop three',
        'Start one',
        'Cut them off, and read from any copy',
      ]) {
        await learned();
        await press('Next');
        await press(action);
      }
      await learned();
      const clash = page.locator('.lesson').getByText(/read .* returned .*, but .* had (finished|found)/);
      expect(await clash.count()).toBe(1);
      await page.getByText(/Not linearizable for \d+ keys?: see Faults/).waitFor();
      await press('Next');
      await page.getByLabel('Because…').fill('two of five are no majority');
      await press('Compare with ours');
      await page.getByText(/Only a majority may promise/).waitFor();
      await press('Heal all and reset the verdict');
      await page.getByText(/[1-9]\d* operations since the reset at .*, linearizable/).waitFor();
      expect(await clash.count()).toBe(0);
      // There may be no leader yet.
      const colour = async () => (await (await fetch(`${url}/v1/kv/colour`)).json()) as { value?: unknown };
      await until('the value red', colour, { accept: ({ value }) => value === 'red', retryOnError: true });
    }, 240_000);

    it('pauses, partitions and heals nodes, and finds the history linearizable', async () => {
      await press('Faults');
      await press('Heal all');
      await page.getByText(/All 5 nodes up; 2 more may fail/).waitFor();
      await press('Isolate the leader');
      await page.getByText(/leads term \d+\. All 5 nodes up, n\d cut off; 1 more may fail/).waitFor();
      await press('Pause process');
      await page.getByText(/4 of 5 nodes up/).waitFor();
      await press('Heal all');
      await page.getByText(/All 5 nodes up; 2 more may fail/).waitFor();
      const place = async (node: string): Promise<[number, number]> => {
        const shape = page.locator(`[data-node=${node}]`);
        await shape.scrollIntoViewIfNeeded();
        const box = await shape.boundingBox();
        return [(box?.x ?? 0) + (box?.width ?? 0) / 2, (box?.y ?? 0) + 20];
      };
      await place('n4');
      await page.mouse.move(...(await place('n1')));
      await page.mouse.down();
      await page.mouse.move(...(await place('n2')), { steps: 3 });
      await page.mouse.up();
      await page.getByText('Cut: n1 → n2, n2 → n1').waitFor();
      await press('Heal all');
      await page.getByText(/All 5 nodes up; 2 more may fail/).waitFor();
      await press('Slow disk');
      await page
        .locator('.numbers')
        .getByRole('row', { name: /^n1 .* \d{3}\.\d ms/ })
        .waitFor();
      await press('Heal all');
      await press('Full disk');
      await page
        .locator('.logs')
        .getByRole('row', { name: /^n1 .* behind/ })
        .waitFor();
      await press('Random faults');
      await page.getByRole('log').getByText('random faults started').waitFor();
      await press('Random faults');
      await press('Heal all');
      await page.getByText(/All 5 nodes up; 2 more may fail/).waitFor();
      await page
        .getByLabel('Verdict')
        .getByText(/operations since .*, linearizable/)
        .waitFor();
      expect(trouble).toEqual([]);
    }, 240_000);

    it('accepts fault commands only from its own page', async () => {
      const order = { method: 'POST', body: '{"do": "heal"}' };
      expect((await fetch(`${url}/storm`, order)).status).toBe(403);
      const require = createRequire(import.meta.url);
      const server = dirname(require.resolve('@seaworthy/kv-server/package.json'));
      expect(readFileSync(join(server, 'bundle/seaworthy-server.mjs'), 'utf8')).not.toContain(
        'x-storm-token',
      );
    });
  },
);
