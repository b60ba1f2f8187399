import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { axeViolations, SCREENS } from '@seaworthy/test-support/browser';
import { describeInBrowser } from '@seaworthy/test-support/describe-in-browser';
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';

import { startLive, type RunningLive } from './start-live.test.support.ts';

const HEALTHY = /leads term \d+\. All 5 nodes up; 2 more may fail/;

describeInBrowser('the live page with faults', (browser) => {
  let page: Page;
  let url: string;
  let live: RunningLive;

  beforeAll(async () => {
    live = await startLive(5);
    ({ url } = live);
    page = await browser.open(url, { reducedMotion: 'reduce' });
  }, 60_000);

  // Each view asks who the user is. A node that has just been restarted refuses that question until it has caught up.
  // The page copes with the refusal, but Chromium logs it.
  beforeEach(() => browser.allow(/status of 503 .*\/v1\/access\)$/));

  afterAll(() => live.stop(), 240_000);

  const press = (name: string): Promise<void> =>
    page.getByRole('button', { name, exact: true }).first().click();
  const headline = (text: RegExp): Promise<void> => page.locator('.headline').getByText(text).waitFor();
  const show = (name: string): Promise<void> =>
    page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name }).click();
  const picture = (name: RegExp): Locator => page.locator('.cluster-picture').getByRole('img', { name });
  const fitsTheScreen = (): Promise<boolean> =>
    page.evaluate(
      'document.documentElement.scrollHeight <= innerHeight && document.documentElement.scrollWidth <= innerWidth',
    );
  /** The left and right edges of the elements that match a selector. */
  const spansOf = (selector: string): Promise<[left: number, right: number][]> =>
    page.evaluate(
      `[...document.querySelectorAll('${selector}')].map((each) => each.getBoundingClientRect()).map((box) => [box.left, box.right])`,
    );
  /**
   * Expects four nodes to the left of the partition line and one node to its right. Returns the position of the line.
   */
  const expectFourAndOne = async (): Promise<number> => {
    const [[cut]] = (await spansOf('.divider.cut')) as [[number, number]];
    expect((await spansOf('.node')).filter(([, right]) => right < cut)).toHaveLength(4);
    expect((await spansOf('.node')).filter(([left]) => left > cut)).toHaveLength(1);
    return cut;
  };
  const learned = async (): Promise<void> => {
    try {
      await page.locator('.learned').waitFor();
    } catch {
      throw new Error(`nothing was learned from: ${await page.locator('.lesson').innerText()}`);
    }
  };

  it('the lesson shows on a real cluster why a minority refuses writes', async () => {
    await headline(HEALTHY);
    expect(await page.locator('.learned').count()).toBe(0);
    // The leader may change before the answer is given.
    const answer = async (): Promise<boolean> => {
      const [leader = ''] = (await page.textContent('.headline'))?.split(' ') ?? [];
      if (/^n\d$/.test(leader)) await press(leader);
      return await page.locator('.learned').isVisible();
    };
    await until('the lesson to accept the leader', answer);
    const exchanges = page.locator('.exchanges li');
    for (const action of [
      'Write colour = blue',
      'Stop the leader',
      'Start it',
      'Cut them off, and write green there',
      'Write colour = red there',
      'Heal, and read the colour',
      'Stop three',
      'Start one',
      'Cut them off, and read from any copy',
    ]) {
      await learned();
      expect(await fitsTheScreen(), `the step before “${action}” fits the screen`).toBe(true);
      if (action === 'Stop three') expect(await exchanges.allInnerTexts()).toEqual(['Read the colour red']);
      await press('Next');
      await press(action);
    }
    await learned();
    expect(await exchanges.allInnerTexts()).toEqual([
      'Write colour = yellow to the majority accepted',
      expect.stringMatching(/^Then read the colour from n\d red$/),
    ]);
    expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('link', { name: /Not linearizable for \d+ keys?/ }).click();
    const clash = page
      .getByRole('region', { name: 'Verdict' })
      .getByText(/read .* returned .*, but .* had (finished|found)/);
    await clash.first().waitFor();
    expect(await fitsTheScreen()).toBe(true);
    await show('Learn');
    await press('Next');
    await page.getByLabel('Because…').fill('two of five are no majority');
    await press('Compare with ours');
    await page.getByText(/Only a majority may promise/).waitFor();
    await press('Heal all and reset the verdict');
    await show('Faults');
    await page.getByText(/[1-9]\d* operations since the reset at .*, linearizable/).waitFor();
    expect(await clash.count()).toBe(0);
    // There may be no leader yet.
    const colour = async () => (await (await fetch(`${url}/v1/kv/colour`)).json()) as { value?: unknown };
    await until('the value yellow', colour, {
      accept: ({ value }) => value === 'yellow',
      retryOnError: true,
    });
  }, 600_000);

  it('the live page pauses, partitions and heals nodes, and finds the history linearizable', async () => {
    await show('Faults');
    await press('Heal all');
    await headline(HEALTHY);
    await press('Isolate the leader');
    await headline(/leads term \d+\. All 5 nodes up, n\d cut off; 1 more may fail/);
    await picture(/Majority, 4 of 5: .*Minority, 1 of 5: n\d$/).waitFor();
    const cut = await expectFourAndOne();
    // The isolated node asks for pre-votes for as long as the partition lasts.
    const arrows = await until('a message to stop', () => spansOf('.message.stopped'), {
      accept: (found) => found.length > 0,
    });
    expect(arrows.filter(([left, right]) => left < cut && right > cut)).toEqual([]);
    expect(await page.evaluate(`getComputedStyle(document.querySelector('.node')).transitionDuration`)).toBe(
      '0s',
    );
    expect(await fitsTheScreen()).toBe(true);
    expect(await axeViolations(page)).toEqual([]);
    // The picture is first scaled along with the window. Its layout is recomputed one frame later.
    const widthOfPicture = (): Promise<number> =>
      page.evaluate(`document.querySelector('.cluster-picture > svg').viewBox.baseVal.width`);
    const desktopWidth = await widthOfPicture();
    await page.setViewportSize(SCREENS.phone);
    await until('the nodes to fit a phone at their full size', () => spansOf('.node-box'), {
      accept: (boxes) =>
        boxes.length === 5 &&
        boxes.every(([left, right]) => right - left > 90 && right < SCREENS.phone.width),
    });
    await page.setViewportSize(SCREENS.desktop);
    await until('the layout for a desktop', widthOfPicture, { accept: (width) => width === desktopWidth });
    await expectFourAndOne();
    expect(await fitsTheScreen()).toBe(true);
    await press('Pause process');
    await headline(/4 of 5 nodes up/);
    await page.locator('[data-node=n1]').getByText('paused', { exact: true }).waitFor();
    await press('Heal all');
    await headline(HEALTHY);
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
    await picture(/Cut between n1 and n2$/).waitFor();
    await press('Cut to…');
    await press('Cut n1 → n3');
    await picture(/Cut between n1 and n2\. Cut from n1 to n3$/).waitFor();
    await press('Heal all');
    await headline(HEALTHY);
    await press('Slow disk');
    await show('Overview');
    await page.getByRole('row', { name: /^n1 .* \d{3}(\.\d)? ms/ }).waitFor();
    await show('Faults');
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
    await headline(HEALTHY);
    await page
      .getByRole('region', { name: 'Verdict' })
      .getByText(/operations since .*, linearizable/)
      .waitFor();
  }, 600_000);

  it('the live server accepts fault commands only from its own page', async () => {
    const order = { method: 'POST', body: '{"do": "heal"}' };
    expect((await fetch(`${url}/storm`, order)).status).toBe(403);
    const require = createRequire(import.meta.url);
    const server = dirname(require.resolve('@seaworthy/kv-server/package.json'));
    expect(readFileSync(join(server, 'bundle/seaworthy-server.mjs'), 'utf8')).not.toContain('x-storm-token');
  });
});
