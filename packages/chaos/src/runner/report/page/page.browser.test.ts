import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { axeViolations } from '@seaworthy/test-support/browser';
import { type BrowserContext, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { hostileRun } from '../hostile.test.support.ts';
import { writeLog } from '../logs.test.support.ts';
import { renderReport, reportData, type ReportInput } from '../render-report.ts';
import { synthesize } from '../synthetic.test.support.ts';
import { skewedRun } from '../transactions.test.support.ts';
import type { Context } from './context.ts';
import type { Timeline } from './timeline.ts';

declare global {
  interface Window {
    seaworthyReport: { readonly context: Context; readonly timeline: Timeline };
    pwned?: boolean;
  }
}

const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium';
const found = existsSync(executablePath);
const flags =
  '--no-sandbox --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update --disable-sync';

describe.skipIf(!found)(
  `the page in a browser${found ? '' : ` (skipped: no ${executablePath}; set CHROMIUM_PATH)`}`,
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'seaworthy-report-'));
    let browser: BrowserContext;
    let page: Page;
    /** Errors, warnings and requests; a good page has none. */
    let trouble: string[] = [];

    beforeAll(async () => {
      browser = await chromium.launchPersistentContext(join(folder, 'profile'), {
        executablePath,
        headless: true,
        viewport: { width: 1300, height: 900 },
        args: flags.split(' '),
      });
    });

    afterAll(async () => {
      await browser.close();
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    });

    beforeEach(async () => {
      await page?.close();
      trouble = [];
      page = await browser.newPage();
      page.on('console', (message) => trouble.push(`console: ${message.text()}`));
      page.on('pageerror', (error) => trouble.push(`error: ${error.message}`));
      page.on('request', (request) => {
        if (!/^(file|data):/.test(request.url())) trouble.push(`request: ${request.url()}`);
      });
    });

    const open = async (input: ReportInput): Promise<void> => {
      const file = join(folder, 'index.html');
      writeFileSync(file, renderReport(input));
      await page.goto(pathToFileURL(file).href);
      await page.locator('.u-over').nth(1).waitFor();
    };
    const view = (): Promise<{ from: number; to: number; whole: boolean }> =>
      page.evaluate(() => {
        const { from, to, isWhole } = window.seaworthyReport.context.view;
        return { from, to, whole: isWhole };
      });
    const painted = (): Promise<number> =>
      page.evaluate(() => {
        const canvas = document.querySelector<HTMLCanvasElement>('.timeline-picture')!;
        const { data } = canvas.getContext('2d')!.getImageData(0, 0, canvas.width, canvas.height);
        return data.reduce((sum, byte) => sum + (byte === 0 ? 0 : 1), 0);
      });

    it('shows the whole of a valid run, without errors or network requests', async () => {
      await open(synthesize({ seconds: 75, operations: 8000, processes: 10 }));
      expect(await page.locator('.badge').textContent()).toBe('Valid');
      expect(await view()).toMatchObject({ whole: true });
      expect(await painted()).toBeGreaterThan(100_000);
      expect(await page.locator('#violations').count()).toBe(0);
      expect(await page.locator('#faults tbody tr').count()).toBe(10);
      expect(await page.getByRole('banner').textContent()).toMatch(/^SeaworthyChaos report/);
      expect(await axeViolations(page)).toEqual([]);
      expect(trouble).toEqual([]);
    });

    it('opens an invalid run at the anomaly, and links from the list of anomalies to the timeline', async () => {
      const input = synthesize({ seconds: 75, operations: 8000, processes: 10, stale: true });
      await open(input);
      const [anomaly] = input.results.checks[0]!.violations;
      expect(await page.locator('#violations .sentence').textContent()).toBe(anomaly!.sentence);
      expect(await page.locator('.interval-picture .operation').count()).toBe(3);
      expect(await page.locator('#violations .hint').first().textContent()).toContain(
        'whichever of the other',
      );
      const first = await view();
      expect(first.whole).toBe(false);
      await page.locator('.operations button').nth(2).click();
      await page.waitForFunction(([from]) => window.seaworthyReport.context.view.from !== from, [
        first.from,
      ] as const);
      expect(await page.locator('.tooltip.pinned strong').textContent()).toMatch(/^get /);
      expect(trouble).toEqual([]);
    });

    it('zooms and pans with wheel, drag and keys, and returns to the whole run', async () => {
      await page.emulateMedia({ reducedMotion: 'reduce' });
      await open(synthesize({ seconds: 75, operations: 2000, processes: 5 }));
      const picture = page.locator('.timeline-picture');
      const { y } = (await picture.boundingBox())!;
      await page.mouse.move(600, y + 100);
      const whole = await view();
      await page.mouse.wheel(0, -400);
      await page.waitForFunction(() => !window.seaworthyReport.context.view.isWhole);
      const wheeled = await view();
      expect(wheeled.to - wheeled.from).toBeLessThan((whole.to - whole.from) * 0.7);
      await page.mouse.down();
      await page.mouse.move(700, y + 100);
      await page.mouse.up();
      const dragged = await view();
      expect(dragged.from).toBeLessThan(wheeled.from);
      expect(dragged.to - dragged.from).toBeCloseTo(wheeled.to - wheeled.from, -3);
      await picture.focus();
      await page.keyboard.press('+');
      const closer = await view();
      expect(closer.to - closer.from).toBeCloseTo((dragged.to - dragged.from) / 2, -3);
      await page.keyboard.press('ArrowRight');
      expect((await view()).from).toBeGreaterThan(closer.from);
      await page.keyboard.press('-');
      await page.keyboard.press('Home');
      expect(await view()).toMatchObject({ whole: true });
      const plot = await page.evaluate(() => window.seaworthyReport.context.view.span);
      expect(plot).toBeGreaterThan(75e9);
      expect(trouble).toEqual([]);
    });

    it('describes the operation that is selected by the pointer or the keyboard', async () => {
      await page.emulateMedia({ reducedMotion: 'reduce' });
      await open(synthesize({ seconds: 75, operations: 2000, processes: 5 }));
      await page.locator('.timeline-picture').focus();
      await page.keyboard.press('n');
      const pinned = page.locator('.tooltip.pinned');
      await pinned.waitFor();
      const first = await pinned.locator('dl').textContent();
      expect(first).toMatch(/outcome.*process\d+.*invoked.*took.*node/);
      expect(await page.locator('.timeline [aria-live]').textContent()).toMatch(/^(get|put|append|cas) k/);
      await page.keyboard.press('n');
      await page.waitForFunction((was) => document.querySelector('.tooltip dl')!.textContent !== was, first);
      await page.keyboard.press('Escape');
      await page.locator('.tooltip').waitFor({ state: 'hidden' });
      const at = await page.evaluate(() => {
        const { context, timeline } = window.seaworthyReport;
        context.view.show({ from: 10e9, to: 10.4e9 });
        const { model } = context;
        const number = model.start.findIndex((time) => time > 10.1e9);
        const row = context.rows.findIndex((each) => each.operations.includes(number));
        const { top, rowHeight } = timeline.lanes.rows;
        const x = 92 + ((model.start[number]! + 5e5 - 10e9) / 0.4e9) * timeline.plotWidth;
        const box = timeline.canvas.getBoundingClientRect();
        return { x: box.left + x, y: box.top + top + (row + 0.5) * rowHeight };
      });
      await page.mouse.move(at.x, at.y);
      await page.locator('.tooltip:not(.pinned)').waitFor();
      await page.mouse.click(at.x, at.y);
      await pinned.waitFor();
      await page.mouse.move(5, 5);
      expect(await pinned.isVisible()).toBe(true);
      expect(trouble).toEqual([]);
    });

    it('filters by outcome, function, key, process and value', async () => {
      const input = synthesize({ seconds: 75, operations: 8000, processes: 10 });
      await open(input);
      const foundText = (): Promise<string | null> => page.locator('.found').textContent();
      await page.getByRole('button', { name: 'info', exact: true }).click();
      expect(await foundText()).toMatch(new RegExp(`^${input.results.operations.info} of `));
      await page.getByRole('button', { name: 'put', exact: true }).click();
      expect(await foundText()).toMatch(
        new RegExp(`^${input.results.operations.byFunction['put']!.info} of `),
      );
      await page.getByRole('button', { name: 'Clear' }).click();
      expect(await foundText()).not.toContain(' of ');
      await page.getByLabel('Key', { exact: true }).selectOption('k2');
      await page.getByLabel('Process', { exact: true }).selectOption('3');
      const expected = input.history.filter(
        (event) => event.process === 3 && event.type === 'invoke' && event.key === 'k2',
      ).length;
      expect(await foundText()).toMatch(new RegExp(`^${expected} of `));
      await page.getByRole('button', { name: 'Clear' }).click();
      await page.locator('.search').fill('777');
      await page.waitForFunction(() => document.querySelector('.found')!.textContent.includes(' of '));
      const mentions = await page.evaluate(() => window.seaworthyReport.context.selection.matches);
      expect(mentions).toBeGreaterThan(0);
      expect(mentions).toBeLessThan(100);
      expect(trouble).toEqual([]);
    });

    it("has the figures of the results and the summary, without the runner's own reads", async () => {
      const input = synthesize({ seconds: 75, operations: 500, processes: 3 });
      const { results } = input;
      const read = { process: 99, f: 'get', key: 'k1', value: null, comparison: 'last' } as const;
      const history = [
        ...input.history,
        { ...read, type: 'invoke', index: 1e6, time: 80e9 },
        { ...read, type: 'ok', index: 1e6 + 1, time: 122e9 },
      ] as const;
      const unfelt = { faultId: 'without effect', kind: 'pause', milliseconds: 43_000 };
      await open({ ...input, history, results: { ...results, recoveries: [...results.recoveries, unfelt] } });
      const { ok, fail, info } = results.operations.byFunction['get']!;
      const cells = await page.locator('#operations tbody tr').first().locator('> *').allTextContents();
      expect.soft(cells.slice(0, 4)).toEqual(['get', ok, fail, info].map(String));
      expect.soft(cells.at(-1), 'the longest latency').not.toMatch(/^42/);
      expect.soft(await page.locator('.tiles').textContent()).not.toMatch(/43\.0 s/);
      await page.getByRole('button', { name: 'get', exact: true }).click();
      expect(await page.locator('.found').textContent()).toMatch(
        new RegExp(`^${ok + fail + info} of \\d+ operations, and 1 read by the runner itself$`),
      );
    });

    it('shows the logs from the fault before a violation, if nothing was logged during it', async () => {
      await page.emulateMedia({ reducedMotion: 'reduce' });
      const input = synthesize({ seconds: 75, operations: 500, processes: 3, stale: true });
      const windows = [1e9, 3e9].map((from) => ({
        ...input.results.faults.windows[0]!,
        from,
        to: from + 1e9,
        measured: {},
      }));
      const file = writeLog(folder, 'n1', [
        [1.5e9, 'the first fault\n'],
        [3.2e9, 'lost the leader\n'],
        [3.5e9, 'elected\n'],
      ]);
      const results = { ...input.results, faults: { ...input.results.faults, windows } };
      await open({ ...input, results, logFiles: [{ node: 'n1', file }] });
      const lines = page.locator('.log-line .text');
      expect(await lines.allTextContents()).toEqual(['lost the leader', 'elected']);
      for (const link of await page
        .locator('#story')
        .getByRole('button', { name: /^Logs at/ })
        .all()) {
        await link.click();
        expect(await lines.count()).toBeGreaterThan(0);
      }
    });

    it('shows hostile values as plain text', async () => {
      await open(hostileRun());
      expect(await page.evaluate(() => window.pwned)).toBeUndefined();
      expect(await page.locator('img, iframe, object, embed, base').count()).toBe(0);
      expect(await page.locator('script:not([type])').count()).toBe(2);
      expect(await page.locator('h1').textContent()).toContain('</script><img');
      for (const href of await page
        .locator('a')
        .evaluateAll((links) => links.map((link) => link.getAttribute('href')))) {
        expect(href).toMatch(/^\.\//);
      }
      await page.locator('.timeline-picture').focus();
      await page.keyboard.press('n');
      await page.locator('.tooltip.pinned').waitFor();
      expect(await page.locator('.tooltip.pinned').textContent()).toContain('<img');
      expect(await page.locator('img').count()).toBe(0);
      expect(await page.evaluate(() => window.pwned)).toBeUndefined();
      expect(trouble).toEqual([]);
    });

    it('begins with the story of the violation, and shows the logs of the selected range as plain text', async () => {
      await page.emulateMedia({ reducedMotion: 'reduce' });
      const input = synthesize({ seconds: 75, operations: 500, processes: 3, stale: true });
      const { to, words } = reportData(input).story!;
      const [near, early] = ['<img src=x onerror="window.pwned=true">', `wrote ${words[0]} early`];
      const file = writeLog(folder, 'n1', [
        [0, `${early}\nwrote ${words[0]}0\n`],
        [to - 1, `${near}\n`],
      ]);
      await open({ ...input, logFiles: [{ node: 'n1', file }] });
      expect(await page.locator('section').first().getAttribute('id')).toBe('story');
      expect(await page.locator('#story li').last().textContent()).toMatch(
        /get .*The violation becomes visible here/,
      );
      const lines = page.locator('.log-line .text');
      expect(await lines.allTextContents()).toEqual([near]);
      expect(await page.locator('img').count()).toBe(0);
      await page.getByRole('button', { name: 'Whole run', exact: true }).click();
      await lines.nth(2).waitFor();
      await page.locator('#story .chip').first().click();
      expect(await lines.allTextContents()).toEqual([early]);
      expect(await axeViolations(page)).toEqual([]);
      expect(trouble).toEqual([]);
    });

    it('shows the lines around a search match, and the last log line of a stalled service', async () => {
      const input = synthesize({ seconds: 75, operations: 50, processes: 1 });
      const value = { kind: 'stall', nodes: ['worker'], at: 60e9, description: 'worker stalled' } as const;
      const stall = { index: 1e6, time: 70e9, process: 'nemesis', type: 'info', f: 'note', value } as const;
      const windows = [{ ...input.results.faults.windows[0]!, from: 9e9, measured: { injectMs: 2000 } }];
      const message = { sent: 1e9, arrived: 1.25e9, from: 'n1', to: 'n2', text: '{}' };
      const worker = writeLog(folder, 'worker', [
        [61e9, 'a\nb\nc\nd\nmatch\n'],
        [62e9, '<b>last\n'],
        [71e9, 'shutting down\n'],
      ]);
      await open({
        ...input,
        history: [...input.history, stall],
        results: {
          ...input.results,
          verdict: 'invalid',
          firstViolationSeconds: 60,
          faults: { ...input.results.faults, windows },
          checks: [{ name: 'liveness', verdict: 'invalid', violations: [{ sentence: 'stalled' }] }],
        },
        logFiles: [
          { node: 'worker', file: worker },
          { node: 'api', file: writeLog(folder, 'api', [[61e9, 'other\n']]) },
        ],
        messages: [{ node: 'n1', subject: 'the stall', from: 0, to: 0, messages: [message] }],
      });
      const textOf = async (selector: string): Promise<string> =>
        (await page.locator(selector).allTextContents()).join('|');
      expect.soft(await textOf('.event-fault')).toMatch(/^7\.000 s.*in force from 9\.000 s/);
      expect.soft(await textOf('#faults tbody')).toMatch(/7\.000 s.*in force from 9\.000 s/);
      expect.soft(await textOf('.facts')).toContain('concerns an event at 60.000 s');
      expect.soft(await textOf('.event-log')).toMatch(/^62\.000 s.*worker: <b>last.*silent for 8/);
      expect.soft(await textOf('.message')).toMatch(/arrived at.*1\.0000 s.*1\.2500 s/);
      await page.getByLabel('Search the logs').fill('match');
      await page.locator('.log-line mark').waitFor();
      expect.soft(await textOf('.log-context .text')).toBe('b|c|d|<b>last|shutting down');
      expect(trouble).toEqual([]);
    });

    it('shows a run in which nothing happened', async () => {
      const input = synthesize({ seconds: 1, operations: 10, processes: 1, faults: false });
      const { results } = input;
      await open({
        ...input,
        history: [],
        results: {
          ...results,
          verdict: 'unknown',
          reasons: [],
          reigns: [],
          clocks: [],
          operations: { ok: 0, fail: 0, info: 0, byFunction: {} },
        },
      });
      expect(await page.locator('.badge').textContent()).toBe('Unknown');
      expect(trouble).toEqual([]);
    });

    it('draws only the visually distinct operations of a very large run', async () => {
      await open(synthesize({ seconds: 600, operations: 104_000, processes: 20 }));
      const most = await page.evaluate(() => {
        const { context, timeline } = window.seaworthyReport;
        const { duration } = context.model;
        let calls = 0;
        const drawing = CanvasRenderingContext2D.prototype as unknown as Record<
          string,
          (...all: unknown[]) => unknown
        >;
        for (const name of ['fillRect', 'rect', 'lineTo', 'arc', 'fillText']) {
          const draw = drawing[name]!;
          drawing[name] = function (...all) {
            calls++;
            return draw.apply(this, all);
          };
        }
        const counts = Array.from({ length: 30 }, (_, i) => {
          context.view.from = (duration / 2) * (i / 30);
          context.view.to = context.view.from + duration / 2;
          calls = 0;
          timeline.drawNow();
          return calls;
        });
        return Math.max(...counts);
      });
      expect(most).toBeGreaterThan(100);
      // The limit is half the number of visible operations.
      expect(most).toBeLessThan(26_000);
      expect(trouble).toEqual([]);
    });

    it('marks a violation in the overview at its last operation, not between its operations', async () => {
      const input = synthesize({ seconds: 60, operations: 600, processes: 2, faults: false });
      const [write, read] = [16e9, 43e9].map((time) =>
        input.history.find((event) => event.type === 'invoke' && event.time >= time)!,
      );
      const violations = [{ sentence: 'lost', operations: [write!.index, read!.index] }];
      await open({
        ...input,
        results: { ...input.results, checks: [{ name: 'set', verdict: 'invalid', violations }] },
      });
      const seconds = await page.waitForFunction(() => {
        const canvas = document.querySelector<HTMLCanvasElement>('.minimap canvas, canvas.minimap')!;
        const { context, timeline } = window.seaworthyReport;
        const { data } = canvas.getContext('2d')!.getImageData(0, 1, canvas.width, 1);
        const x = data.findIndex((red, i) => i % 4 === 0 && red > 150 && data[i + 2]! < 90) / 4;
        return x > 0 && (((x - timeline.gutter) / timeline.plotWidth) * context.view.whole.to) / 1e9;
      });
      expect(await seconds.jsonValue()).toBeCloseTo(43, -0.5);
    });

    it('draws a cycle of transactions, and links from it to the timeline', async () => {
      await open(await skewedRun('serializable', '<img src=x onerror="window.pwned=true">'));
      expect(await page.locator('#violations h3').textContent()).toBe('write skew');
      expect(await page.locator('.step-key').count()).toBe(4);
      expect(await page.locator('.levels [title="snapshot-isolation"]').textContent()).toContain('proved');
      await page.getByRole('button', { name: 'T3: show in the timeline' }).press('Enter');
      expect(await page.locator('.tooltip.pinned').textContent()).toMatch(
        /^T3.*append 1 \+ 1read z → \[1\]outcome/,
      );
      await page.getByLabel('Key', { exact: true }).selectOption('1');
      expect(await page.locator('.found').textContent()).toBe('2 of 3 operations');
      await open(await skewedRun('snapshot-isolation'));
      expect(await page.locator('#allowed .tag.allowed').textContent()).toBe('allowed by snapshot-isolation');
      expect(await page.locator('#violations').count()).toBe(0);
      expect(trouble).toEqual([]);
    });
  },
);
