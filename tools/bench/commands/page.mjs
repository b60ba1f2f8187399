// How smoothly the live page draws a cluster of five nodes under 50,000 puts per second, and how soon it is there. Such a cluster leaves
// no room for a browser on a small machine, so the page gets the feed that it would send.
// npx nx run tools:bench page [--puts 50000] [--seconds 10] [--loads 15] [--url http://localhost:7400]
/* global document, MutationObserver, requestAnimationFrame */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { parseArgs } from 'node:util';

import { systemClock } from '@seaworthy/core';
import { LiveFeed, livePage, LiveSockets } from '@seaworthy/kv-server';
import { chromium } from 'playwright-core';

import * as parts from '../../../packages/kv-server/dist/api/live/page-script.generated.js';
import { BusyNode } from '../page/busy-node.mjs';
import { median } from '../numbers.mjs';

const { values: flags } = parseArgs({
  options: {
    puts: { type: 'string', default: '50000' },
    seconds: { type: 'string', default: '10' },
    loads: { type: 'string', default: '15' },
    /** A cluster that is there, instead of the feed. */
    url: { type: 'string' },
  },
});
const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const STEP_MS = 10;
/** A frame of 60 in a second takes 16.7 ms. */
const SMOOTH_MS = 17;

/** Serves the page with the feed of a busy cluster. */
async function serve() {
  const nodes = NODES.map((id) => new BusyNode(id, NODES));
  let workedAt = performance.now();
  const timer = setInterval(() => {
    const now = performance.now();
    for (const node of nodes) node.work(now - workedAt, Number(flags.puts));
    workedAt = now;
  }, STEP_MS);
  const probes = () => nodes.map((node) => ({ node: node.id, look: async (since) => node.look(since) }));
  const feed = new LiveFeed({ clock: systemClock, probes, isOver: () => false });
  const sockets = new LiveSockets(feed, systemClock);
  const { html, headers } = livePage(parts);
  const server = createServer((_request, response) => {
    feed.prepare();
    response.writeHead(200, headers).end(html);
  });
  server.on('upgrade', (request, socket, head) => sockets.upgrade(request, socket, head));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const close = () => {
    clearInterval(timer);
    server.close();
  };
  return { url: `http://127.0.0.1:${server.address().port}/`, close };
}

/** Milliseconds from the call of the page until it has drawn the nodes. */
async function load(browser, url) {
  const page = await browser.newPage();
  await page.addInitScript(() => {
    const seen = new MutationObserver(() => {
      if (document.querySelector('[data-node]') === null) return;
      seen.disconnect();
      requestAnimationFrame(() =>
        setTimeout(() => (document.documentElement.dataset.drawn = performance.now())),
      );
    });
    seen.observe(document, { childList: true, subtree: true });
  });
  await page.goto(url);
  const drawnMs = Number(await page.locator('[data-drawn]').getAttribute('data-drawn'));
  await page.close();
  return drawnMs;
}

/** The times between frames, and the share of its time that the page was at work. */
async function watch(page, seconds) {
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  const busy = async () => {
    const { metrics } = await session.send('Performance.getMetrics');
    return metrics.find(({ name }) => name === 'TaskDuration').value;
  };
  const before = await busy();
  const frames = await page.evaluate(
    (lastsMs) =>
      new Promise((resolve) => {
        const times = [];
        const see = (now) => {
          times.push(now);
          if (now - times[0] < lastsMs) requestAnimationFrame(see);
          else resolve(times.slice(1).map((time, at) => time - times[at]));
        };
        requestAnimationFrame(see);
      }),
    1_000 * seconds,
  );
  return { frames, busy: ((await busy()) - before) / seconds };
}

function tell(name, { frames, busy }) {
  const sorted = [...frames].sort((a, b) => a - b);
  const late = frames.filter((ms) => ms > SMOOTH_MS).length / frames.length;
  console.log(
    `${name.padEnd(24)} median ${median(frames).toFixed(1)} ms, p95 ${sorted[Math.floor(sorted.length * 0.95)].toFixed(1)} ms, ` +
      `${(100 * late).toFixed(1)} % over ${SMOOTH_MS} ms; at work ${(100 * busy).toFixed(0)} % of the time`,
  );
}

const served = flags.url === undefined ? await serve() : { url: flags.url, close: () => undefined };
const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium';
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] });
try {
  const loads = [];
  for (let count = 0; count < Number(flags.loads); count++) loads.push(await load(browser, served.url));
  console.log(
    `first picture            median ${median(loads).toFixed(0)} ms, quickest ${Math.min(...loads).toFixed(0)} ms, of ${loads.length} loads`,
  );
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  await page.goto(served.url);
  await page.locator('[data-node]').first().waitFor();
  const seconds = Number(flags.seconds);
  // What is shown again must have been seen before.
  await page.waitForTimeout(3_000);
  tell('live', await watch(page, seconds));
  await page.getByLabel('Speed').selectOption('0.1');
  tell('again, 10 times slower', await watch(page, seconds));
} finally {
  await browser.close();
  served.close();
}
