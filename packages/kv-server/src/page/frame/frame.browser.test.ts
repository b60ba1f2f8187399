import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';

import { until } from '@seaworthy/test-support';
import { axeViolations, SCREENS } from '@seaworthy/test-support/browser';
import type { Locator } from 'playwright-core';
import { beforeAll, expect, it, onTestFinished } from 'vitest';

import { describeLivePage } from '../../testing/describe-live-page.ts';

const VIEWS = ['Overview', 'Keys', 'Leases and locks', 'Members', 'Access'];
const KEY = 'app/a b&c=#%/<img src=x>';
const PASSWORD = 'correct hörse';

describeLivePage('the frame of the live page', { nodes: 3, clusterId: 'harbour' }, (live) => {
  const banner = (): Locator => live.page.getByRole('banner');
  const timeline = (): Locator => live.page.getByRole('contentinfo', { name: 'Time line' });
  const allUp = (): Promise<void> =>
    banner()
      .getByText(/leads term \d+\. All 3 nodes up; 1 more may fail/)
      .waitFor();
  const titled = (title: string): Promise<string> =>
    until(`the title ${title}`, () => live.page.title(), {
      accept: (now) => now === `${title} · harbour · Seaworthy`,
    });
  const post = async (path: string, body: unknown): Promise<Record<string, string>> => {
    const headers = { 'content-type': 'application/json' };
    const response = await until(
      `POST ${path}`,
      () => fetch(`${live.url}${path}`, { method: 'POST', headers, body: JSON.stringify(body) }),
      { accept: ({ ok }) => ok },
    );
    return (await response.json()) as Record<string, string>;
  };

  beforeAll(() => post('/v1/txn', { then: [{ put: KEY, value: 'the value' }] }).then(() => undefined));

  it("shows the cluster's name and health, and shows the past only in views with a timeline", async () => {
    const socket = live.page.waitForEvent('websocket');
    await live.open();
    expect((await socket).url()).toBe(`${live.url.replace('http', 'ws')}/v1/live`);
    await allUp();
    await banner().getByText('Cluster harbour').waitFor();
    // The cluster may be degraded, because a slow or nearly full disk on the test machine causes a warning.
    await banner()
      .getByText(/^(Healthy|Degraded)$/)
      .waitFor();
    expect(await live.page.getByRole('img', { name: /3 nodes: .*leader/ }).count()).toBe(1);
    await live.page
      .getByRole('log')
      .getByText(/is the leader of term/)
      .first()
      .waitFor();
    await timeline()
      .getByText(/^n\d, term \d+$/)
      .first()
      .waitFor({ state: 'attached' });
    const past = timeline().getByText(/You are viewing the cluster as it was/);
    await live.press('Pause');
    await past.waitFor();
    await banner()
      .getByText(/^Past: /)
      .waitFor();
    await live.press('Back to now');
    await live.page.keyboard.press('Space');
    await past.waitFor();
    await live.page.keyboard.press('End');
    expect(await past.count()).toBe(0);
    await live.press('Pause');
    await live.show('Keys');
    await timeline().waitFor({ state: 'detached' });
    await live.page.keyboard.press('Home');
    expect(
      await banner()
        .getByText(/^Past: /)
        .count(),
    ).toBe(0);
  });

  it('runs commands from the palette, lists the shortcuts, and restores the focus afterwards', async () => {
    const { page } = live;
    await live.show('Overview');
    await live.press('Commands');
    await page.keyboard.type('replay slower 100');
    expect(await page.getByRole('dialog').getByRole('option').allTextContents()).toEqual([
      'Replay, 100 × slower',
      'Replay, 1000 × slower',
    ]);
    await page.keyboard.press('Escape');
    expect(await page.locator(':focus').getAttribute('aria-label')).toBe('Commands');
    await page.keyboard.press('?');
    await page.getByRole('row', { name: 'N Next event' }).waitFor();
    await page.keyboard.press('Escape');
    await page.keyboard.press('Control+k');
    await page.keyboard.type('show members');
    await page.keyboard.press('Enter');
    await titled('Members');
    await page.keyboard.press('1');
    await titled('Overview');
  });

  it('saves a recording, opens it again, and refuses a file that is not a recording', async () => {
    const { page } = live;
    const choose = async (buffer: Buffer): Promise<void> => {
      const [chooser] = await Promise.all([page.waitForEvent('filechooser'), live.press('Open recording')]);
      await chooser.setFiles({ name: 'a.jsonl', mimeType: 'text/plain', buffer });
    };
    const [download] = await Promise.all([page.waitForEvent('download'), live.press('Save recording')]);
    await choose(Buffer.from('nonsense'));
    await page.getByRole('alert').getByText('a.jsonl cannot be shown').waitFor();
    const begin = timeline().locator('.time-caption span').first();
    const recordedSince = await begin.textContent();
    await choose(Buffer.concat([await readFile(await download.path()), Buffer.from('{"kind":"ti')]));
    await timeline().getByText('You are viewing a recording').waitFor();
    await page.getByText('The last line of a.jsonl is cut off').waitFor();
    await live.press('Dismiss');
    await live.press('Close file');
    await allUp();
    // The live recording has gone on meanwhile.
    expect(await begin.textContent()).toBe(recordedSince);
  });

  it('has views that fit on a phone and have no serious accessibility violations according to axe', async () => {
    const { page } = live;
    for (const view of VIEWS) {
      await live.show(view);
      await page.locator('main .card').first().waitFor();
      expect(await axeViolations(page), view).toEqual([]);
      await page.setViewportSize(SCREENS.phone);
      await until(`${view} to fit a phone`, () => page.evaluate(() => document.documentElement.scrollWidth), {
        accept: (width) => width <= SCREENS.phone.width,
      });
      if (view === 'Overview') {
        await page.evaluate(() => window.scrollTo(0, 1e6));
        const gap = await page.evaluate(() => {
          const box = (name: string): DOMRect => document.querySelector(name)!.getBoundingClientRect();
          return Math.round(box('footer').top - box('main').bottom);
        });
        expect(gap).toBeGreaterThanOrEqual(0);
        expect((await timeline().boundingBox())?.height).toBeLessThanOrEqual(48);
      }
      await page.setViewportSize(SCREENS.desktop);
    }
  });

  it('keeps its route across reloads and history navigation behind a proxy', async () => {
    const { page, url } = live;
    live.browser.allow(/WebSocket connection/, /ERR_\w+.*\/kv\/v1\//);
    const proxy = createServer((asked, response) => {
      const { method, headers } = asked;
      const path = /^\/kv(\/.*)/.exec(asked.url ?? '')?.[1] ?? '/outside-the-prefix';
      const outgoing = request(
        url,
        { path, method, headers: { ...headers, upgrade: '', connection: 'close' } },
        (incoming) => {
          response.writeHead(incoming.statusCode ?? 502, incoming.headers).flushHeaders();
          incoming.pipe(response);
        },
      );
      outgoing.on('error', () => response.destroy());
      response.on('close', () => outgoing.destroy());
      asked.pipe(outgoing);
    }).listen(0, '127.0.0.1');
    proxy.on('upgrade', (_, socket) => socket.destroy());
    onTestFinished(() => proxy.close().closeAllConnections());
    await once(proxy, 'listening');
    const base = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/kv`;
    const feed = page.waitForRequest(/\/kv\/v1\/live$/);
    await live.open(`#/keys?key=${encodeURIComponent(KEY)}`, base);
    expect((await feed).resourceType()).toBe('fetch');
    await titled(`${KEY} · Keys`);
    await live.show('Members');
    await page.reload();
    await titled('Members');
    await page.goBack();
    await page.getByText('the value').first().waitFor();
    await page.goForward();
    await titled('Members');
    expect(page.url()).toBe(`${base}/#/members`);
    await page.goto(`${base}/#/no-such-view`);
    await titled('Overview');
    await page.goto('about:blank');
  });

  it('reports that its own server is unreachable, and continues when the server is back', async () => {
    live.browser.allow(/WebSocket connection/, /net::ERR_/, /status of 503/);
    await live.open('', live.cluster.servers.get('n2')?.clientUrl);
    await allUp();
    await live.cluster.stop('n2');
    const warning = live.page.getByText(/This server has not answered for/);
    await warning.waitFor();
    await banner().getByText('Not connected').waitFor();
    await live.boot('n2');
    await warning.waitFor({ state: 'detached' });
    await allUp();
  });

  it('logs in with a password, or with a token if the cluster has no majority', async () => {
    const { page } = live;
    await post('/v1/users', { name: 'ada', password: PASSWORD, roles: ['root'] });
    const { token = '' } = await post('/v1/tokens', { user: 'ada' });
    // An open page would load itself again.
    await page.goto('about:blank');
    await post('/v1/access', { enabled: true });
    await live.open(`#/keys?key=${encodeURIComponent(KEY)}`);
    await page.getByLabel('User').fill('ada');
    await page.getByLabel('Password').fill('wrong');
    await live.press('Log in');
    await page.getByText('The user or the password is wrong.').waitFor();
    await page.getByLabel('Password').fill(PASSWORD);
    await live.press('Log in');
    await banner().getByText('Logged in as ada').waitFor();
    await page.getByText('the value').first().waitFor();
    await live.press('Log out');
    await page.getByRole('heading', { name: 'Login required' }).waitFor();
    expect(await page.getByText('the value').count()).toBe(0);
    // The overview needs no login.
    await live.show('Overview');
    await live.cluster.stop('n2', 'n3');
    await live.press('Log in');
    await live.press('Use a token');
    await page.getByLabel('Token').fill(token);
    await page.keyboard.press('Enter');
    await banner().getByText('Logged in as ada').waitFor();
  });
});
