import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { freePort, freePorts } from '@seaworthy/test-support';
import { chromium, type BrowserContext, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import type { KvServer } from '../server/kv-server.ts';
import { ServerCluster } from '../testing/server-cluster.ts';

const TIMING = { heartbeatMs: 30, electionTimeoutMs: 300 };
const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium';
const isThere = existsSync(executablePath);

describe.skipIf(!isThere)(
  `the live page in a browser${isThere ? '' : ` (skipped: no ${executablePath}; set CHROMIUM_PATH)`}`,
  () => {
    let cluster: ServerCluster;
    let browser: BrowserContext;
    let page: Page;
    let url: string;
    /** Errors and warnings; a good page has none. */
    let trouble: string[];
    let sockets: string[];
    let boot: (name: string) => Promise<KvServer>;

    beforeAll(async () => {
      cluster = await ServerCluster.create();
      const names = ['n1', 'n2', 'n3'];
      await cluster.setMembers(...names);
      // The page reconnects to a restarted server at the same address.
      const ports = await freePorts(names.length);
      boot = (name) =>
        cluster.start(name, {
          ...TIMING,
          listenClients: { host: '127.0.0.1', port: ports[names.indexOf(name)] as number },
        });
      const servers = await Promise.all(names.map(boot));
      await Promise.all(servers.map((server) => server.ready()));
      url = (cluster.servers.get('n1') as KvServer).clientUrl;
      browser = await chromium.launchPersistentContext(join(cluster.directory, 'profile'), {
        executablePath,
        headless: true,
        viewport: { width: 1280, height: 860 },
        args: ['--no-sandbox', '--disable-gpu', '--disable-background-networking', '--no-first-run'],
      });
    });

    afterAll(async () => {
      await browser.close();
      await cluster.close();
    });

    beforeEach(async () => {
      trouble = [];
      sockets = [];
      page = await browser.newPage();
      page.on('console', (message) => trouble.push(message.text()));
      page.on('pageerror', (error) => trouble.push(error.message));
      page.on('websocket', (socket) => sockets.push(socket.url()));
      await page.goto(url);
      await page.getByText(/leads term \d+\. All 3 nodes up; 1 more may fail/).waitFor();
    });

    afterEach(async () => {
      expect(await page.evaluate('window.pwned')).toBeUndefined();
      await page.close();
    });

    const press = (name: string | RegExp): Promise<void> =>
      page.getByRole('button', { name, exact: true }).click();

    const show = (name: string): Promise<void> =>
      page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name }).click();

    it('shows who leads, and goes back in time', async () => {
      expect(sockets).toEqual([`${url.replace('http', 'ws')}/v1/live`]);
      expect(await page.getByRole('img', { name: /3 nodes: .*leader/ }).count()).toBe(1);
      await page
        .getByRole('log')
        .getByText(/is the LEADER of term/)
        .first()
        .waitFor();
      await press('Pause');
      await page.getByText(/You are viewing the cluster as it was/).waitFor();
      await press('Back to now');
      await page.keyboard.press('Space');
      await page.getByText(/You are viewing the cluster as it was/).waitFor();
      await page.keyboard.press('End');
      expect(await page.getByText(/You are viewing the cluster as it was/).count()).toBe(0);
      expect(trouble).toEqual([]);
    });

    it('runs commands from the palette, and lists the shortcuts', async () => {
      await page.keyboard.press('Control+k');
      await page.keyboard.type('replay slower 100');
      expect(await page.getByRole('dialog').getByRole('option').allTextContents()).toEqual([
        'Replay, 100 × slower',
        'Replay, 1000 × slower',
      ]);
      await page.getByLabel('Command by name').fill('members');
      await page.keyboard.press('Enter');
      await page.getByRole('heading', { name: 'Warnings' }).waitFor();
      await page.keyboard.press('?');
      await page.getByRole('row', { name: 'N Next event' }).waitFor();
      await page.keyboard.press('Escape');
      await page.keyboard.press('1');
      await page.getByRole('img', { name: /3 nodes: / }).waitFor();
      expect(trouble).toEqual([]);
    });

    it('transfers leadership, and shows when a node dies and comes back', async () => {
      await show('Members');
      await page.getByText('None: all nodes respond').waitFor();
      await page.getByRole('button', { name: 'Make leader' }).first().click();
      await page.getByText(/Transferring leadership to n\d: done/).waitFor();
      // It took a few milliseconds, and can be followed all the same.
      await show('Overview');
      await page.getByRole('button', { name: 'replay slowly' }).first().click();
      await page
        .getByLabel('Messages at this moment')
        .getByText(/asks n\d for its vote in term \d/)
        .first()
        .waitFor();
      await page.keyboard.press('End');
      await show('Members');
      await cluster.servers.get('n3')?.stop();
      await page.getByText(/2 of 3 nodes up; no other may fail/).waitFor();
      await page
        .locator('.troubles')
        .getByText(/no response for/)
        .waitFor();
      await show('Overview');
      await page.getByRole('img', { name: /n3 unresponsive/ }).waitFor();
      await boot('n3');
      await page.getByText(/All 3 nodes up/).waitFor();
    });

    it('works behind a path of a proxy that knows no WebSockets', async () => {
      const proxy = createServer((asked, response) => {
        const path = asked.url?.replace(/^\/kv/, '') ?? '/';
        const outgoing = request(`${url}${path}`, { headers: { host: new URL(url).host } }, (incoming) => {
          response.writeHead(incoming.statusCode ?? 502, incoming.headers);
          incoming.pipe(response);
        });
        outgoing.on('error', () => response.destroy());
        response.on('close', () => outgoing.destroy());
        outgoing.end();
      }).listen(0, '127.0.0.1');
      await once(proxy, 'listening');
      const asked = page.waitForRequest(/\/kv\/v1\/live$/);
      await page.goto(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}/kv/`);
      await page.getByText(/All 3 nodes up/).waitFor();
      expect((await asked).resourceType()).toBe('fetch');
      proxy.close();
      proxy.closeAllConnections();
    });

    it('says that its own server is gone, and goes on when it is back', async () => {
      await page.goto((cluster.servers.get('n2') as KvServer).clientUrl);
      await page.getByText(/All 3 nodes up/).waitFor();
      await cluster.servers.get('n2')?.stop();
      await page.getByText(/This server has not answered for/).waitFor();
      await boot('n2');
      await page.getByText(/This server has not answered for/).waitFor({ state: 'detached' });
      await page.getByText(/All 3 nodes up/).waitFor();
    });

    it('replaces a node that is gone', async () => {
      await cluster.servers.get('n3')?.stop();
      const port = await freePort();
      const newcomer = await cluster.start('n4', {
        join: [],
        listenPeers: { host: '127.0.0.1', port },
        listenClients: { host: '127.0.0.1', port: 0 },
        ...TIMING,
      });
      await page.getByText(/2 of 3 nodes up; no other may fail/).waitFor();
      await show('Members');
      await page.getByText('Add or replace a node').click();
      await page.getByPlaceholder('HOST:7500').fill(`127.0.0.1:${port}`);
      await page.getByLabel('in place of').selectOption('n3');
      await press('Add');
      await page.getByText(/All 3 nodes up; 1 more may fail/).waitFor();
      expect(newcomer.status()?.voters).toEqual(['n1', 'n2', expect.stringMatching(/^n4/)]);
    });

    it('saves what it saw, and shows it again', async () => {
      const [download] = await Promise.all([page.waitForEvent('download'), press('Save recording')]);
      const file = await download.path();
      expect(await readFile(file, 'utf8')).toContain('"kind":"tick"');
      await page.locator('input[type=file]').setInputFiles(file);
      await press('Back to the cluster');
      await page.getByText(/All 3 nodes up/).waitFor();
      expect(trouble).toEqual([]);
    });

    it('asks for a login when access control is on', async () => {
      const post = (path: string, body: unknown): Promise<Response> =>
        fetch(`${url}${path}`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify(body),
        });
      await post('/v1/users', { name: 'root', password: 'correct horse', roles: ['root'] });
      await post('/v1/access', { enabled: true });
      await show('Keys');
      await page.getByLabel('User').fill('root');
      await page.getByLabel('Password').fill('correct horse');
      await press('Log in');
      await page.getByText('New key').waitFor();
    });
  },
);
