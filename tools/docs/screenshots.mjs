// Takes screenshots of the live page, freshly bundled from its source and connected to real servers. It also reports
// errors in the browser console, pages that are wider than their window and, with --axe, the findings of axe.
// npx nx run tools:screenshots [--views overview,keys?key=motd]
//   [--states healthy,partitioned,no-majority,empty,many-keys] [--sizes desktop,phone] [--themes light,dark]
//   [--nodes 5] [--keys 1000000] [--whole] [--axe] [--settle-ms 3000]
//   [--url http://localhost:7400] [--out store/screenshots]
/* global document, window */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { livePage } from '@seaworthy/kv-server/internal';
import { axeViolations, SCREENS, TestBrowser } from '@seaworthy/test-support/browser';

import { bundleParts } from '../build/bundle-page.mjs';
import { writeContactSheets } from './screenshots/contact-sheets.mjs';
import { injectFaults, startAlone, startRunner } from './screenshots/scenes.mjs';

const inRepository = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const FAULT_STATES = ['healthy', 'partitioned', 'no-majority'];
const STATES = [...FAULT_STATES, 'empty', 'many-keys'];
const RUNNER_VIEWS = ['faults', 'learn'];
/** The time for a view to load its data, and the time for the page to adapt to a new size or theme. */
const LOAD_MS = 700;
const REDRAW_MS = 300;

const { values: flags } = parseArgs({
  options: {
    views: { type: 'string', default: 'overview,keys,leases,members,access,faults,learn' },
    states: { type: 'string' },
    sizes: { type: 'string', default: 'desktop,phone' },
    themes: { type: 'string', default: 'light,dark' },
    nodes: { type: 'string', default: '5' },
    keys: { type: 'string', default: '1000000' },
    /** The whole page, and not only what fits the window. */
    whole: { type: 'boolean', default: false },
    axe: { type: 'boolean', default: false },
    /** How long the page watches a state before the first screenshot. */
    'settle-ms': { type: 'string', default: '3000' },
    /**
     * The URL of a running server or chaos runner. It is shown in its current state, unless it is a runner and --states
     * names faults to inject.
     */
    url: { type: 'string' },
    out: { type: 'string', default: inRepository('store/screenshots') },
  },
});

function choice(flag, known, given = flags[flag]?.split(',') ?? known) {
  const unknown = given.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`--${flag}: ${unknown} is none of ${known.join(', ')}`);
  return given;
}

const states = choice('states', flags.url === undefined ? STATES : FAULT_STATES);
const sizes = choice('sizes', Object.keys(SCREENS));
const themes = choice('themes', ['light', 'dark']);
const browser = new TestBrowser();
const shots = [];

function report(name, problems) {
  for (const problem of problems) console.log(`${name}: ${problem}`);
}

/** Opens the page of a server or runner, but replaces the served script and style with a fresh bundle. */
async function openFresh(url) {
  const status = await fetch(`${url}/storm`);
  const { token } = status.ok ? await status.json() : {};
  const source = token === undefined ? 'kv-server/src/page' : 'chaos/src/seaworthy/live/page';
  const { html, headers } = livePage(await bundleParts(inRepository(`packages/${source}`)));
  const page = await browser.open('about:blank', {
    permissions: ['local-network-access'],
    reducedMotion: 'reduce',
  });
  await page.route(`${url}/`, (route) => route.fulfill({ body: html, headers }));
  await page.goto(url);
  return { page, token };
}

async function photograph(page, state, view) {
  const prefix = `${view.replace(/\W+/g, '-')}-${state}`;
  await page.evaluate((hash) => (window.location.hash = hash), `#/${view}`);
  await page.waitForTimeout(LOAD_MS);
  for (const size of sizes) {
    await page.setViewportSize(SCREENS[size]);
    for (const colorScheme of themes) {
      await page.emulateMedia({ colorScheme });
      await page.waitForTimeout(REDRAW_MS);
      const name = `${prefix}-${size}-${colorScheme}`;
      const path = join(flags.out, `${name}.png`);
      shots.push({
        name,
        size,
        png: await page.screenshot({ path, fullPage: flags.whole, caret: 'initial' }),
      });
    }
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    if (width > SCREENS[size].width) report(`${prefix}-${size}`, [`the page is ${width} px wide`]);
  }
  if (flags.axe) report(prefix, await axeViolations(page));
  report(prefix, browser.takeErrors());
}

async function visit({ url, end }, sceneStates) {
  try {
    const { page, token } = await openFresh(url);
    const views = flags.views
      .split(',')
      .filter((view) => token !== undefined || !RUNNER_VIEWS.includes(view));
    for (const state of sceneStates) {
      if (FAULT_STATES.includes(state)) await injectFaults(url, token, state);
      await page.waitForTimeout(Number(flags['settle-ms']));
      for (const view of views) await photograph(page, state, view);
    }
    await page.close();
  } finally {
    await end?.();
  }
}

await mkdir(flags.out, { recursive: true });
try {
  if (flags.url !== undefined) {
    await visit({ url: flags.url.replace(/\/$/, '') }, flags.states === undefined ? ['current'] : states);
  } else {
    const faults = states.filter((state) => FAULT_STATES.includes(state));
    if (faults.length > 0) await visit(await startRunner(Number(flags.nodes)), faults);
    if (states.includes('empty')) await visit(await startAlone(0), ['empty']);
    if (states.includes('many-keys')) await visit(await startAlone(Number(flags.keys)), ['many-keys']);
  }
  const sheets = await writeContactSheets(browser, shots, flags.out);
  console.log([`${shots.length} screenshots in ${flags.out}`, ...sheets].join('\n'));
} finally {
  await browser.close();
}
