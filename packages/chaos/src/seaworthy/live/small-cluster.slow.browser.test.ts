import { until } from '@seaworthy/test-support';
import { describeInBrowser } from '@seaworthy/test-support/describe-in-browser';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';

import type { LiveVerdict } from './checked-load.ts';
import { startLive, type RunningLive } from './start-live.test.support.ts';

describeInBrowser('the live page of three nodes', (browser) => {
  let live: RunningLive;
  let page: Page;

  beforeAll(async () => {
    live = await startLive(3);
    page = await browser.open(live.url, { reducedMotion: 'reduce' });
    page.on('dialog', (dialog) => void dialog.accept());
  }, 120_000);
  beforeEach(() => browser.allow(/status of 503 .*\/v1\/access\)$/));
  afterAll(() => live.stop(), 240_000);

  const press = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).first().click();
  const show = (name: string): Promise<void> =>
    page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name }).click();
  const status = async () =>
    (await (await fetch(`${live.url}/storm`)).json()) as { verdict: LiveVerdict; stopped: string[] };

  it("does not call the user's edit of the workload's keys a violation", async () => {
    const checkMore = async (): Promise<void> => {
      const { operations } = (await status()).verdict;
      await until('more operations', status, {
        accept: ({ verdict }) => verdict.operations > operations + 100,
      });
    };
    await checkMore();
    const remove = () =>
      fetch(`${live.url}/v1/kv?prefix=k`, { method: 'DELETE', headers: { 'seaworthy-pass-on': 'true' } });
    await until('the keys to be deleted', remove, { accept: ({ ok }) => ok });
    await checkMore();
    expect((await status()).verdict).toMatchObject({ invalid: [], wasEdited: true });
  }, 120_000);

  it('has a lesson that leads to its end', async () => {
    await until('the lesson to accept the leader', async () => {
      const [leader = ''] = (await page.textContent('.headline'))?.split(' ') ?? [];
      if (/^n\d$/.test(leader)) await press(leader);
      return await page.locator('.learned').isVisible();
    });
    for (let step = 2; step <= 10; step++) {
      await press('Next');
      await page.getByText(`Step ${step} of 11`).waitFor();
      await page.locator('.lesson-step').getByRole('button').click();
      await page.locator('.learned').waitFor();
      expect(await page.locator('.lesson-step').innerText()).not.toMatch(/five/i);
    }
    await press('Heal all and reset the verdict');
  }, 600_000);

  it('shows neither the controls nor the verdict of the live cluster beside a recording', async () => {
    await show('Faults');
    const ofLiveCluster = page.locator('.fault-controls, .verdict-card, .verdict-badge, .drawing, .lesson');
    await page.locator('.fault-controls').waitFor();
    const chooser = page.waitForEvent('filechooser');
    const download = page.waitForEvent('download');
    await press('Save recording');
    await press('Open recording');
    await (await chooser).setFiles(await (await download).path());
    await page.getByRole('button', { name: 'Close file' }).waitFor();
    expect(await ofLiveCluster.count()).toBe(0);
    await show('Learn');
    await page.getByRole('heading', { name: 'Learn' }).waitFor();
    expect(await ofLiveCluster.count()).toBe(0);
    await press('Close file');
    await page.locator('.lesson').waitFor();
  }, 120_000);

  it('shows no verdict while the server is down, and controls the new cluster after a restart', async () => {
    browser.allow(/ERR_CONNECTION_|ERR_EMPTY_RESPONSE|ERR_INCOMPLETE_|WebSocket|status of 502/);
    await live.stop();
    await page.locator('.verdict-badge').waitFor({ state: 'detached' });
    live = await startLive(3, Number(new URL(live.url).port));
    await page.getByText('Step 1 of 11').waitFor();
    await show('Faults');
    await press('Kill');
    await page.getByRole('button', { name: 'Start', exact: true }).waitFor();
    expect((await status()).stopped).toEqual(['n1']);
  }, 240_000);
});
