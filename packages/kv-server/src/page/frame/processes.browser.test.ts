import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect } from 'node:tls';

import { describeInBrowser } from '@seaworthy/test-support/describe-in-browser';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';

import {
  ask,
  change,
  cluster,
  ProcessCluster,
  startAll,
  type Machine,
} from '../../testing/process-cluster.ts';
import { ServerProcess } from '../../testing/server-process.ts';

const PASSWORD = 'correct horse';

describeInBrowser('the console of server processes', (browser) => {
  let processes: ProcessCluster;
  let page: Page;
  const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();
  const link = (name: string): Locator => page.getByRole('link', { name, exact: true });
  const see = (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();
  const stretches = (): Promise<string[]> => page.locator('.time-term').allTextContents();
  const startLone = async (): Promise<Machine> => {
    browser.allow(/WebSocket connection/, /net::ERR_/, /status of 503/);
    const [node] = await processes.machines('n1');
    return await node.start().ready();
  };

  beforeAll(async () => void (processes = await ProcessCluster.open()));
  afterEach(async () => {
    await page.close();
    await processes.clear();
  });
  afterAll(() => processes.close());

  it('knows nothing while its node hangs, and sends no change that the node could make later', async () => {
    const node = await startLone();
    const then = ['a/1', 'b/2'].map((put) => ({ put, value: 'old' }));
    await change(node, 'POST', '/v1/txn', { then });
    page = await browser.open(`${node.url}/#/keys?key=a/1`);
    await see('n1 leads term');
    await press('Edit');
    await page.getByLabel('New value').fill('new');
    // The node hangs just before the click, when the page cannot have noticed yet.
    await page.exposeFunction('hang', () => node.program.child.kill('SIGSTOP'));
    await page.evaluate(`hang().then(() => document.querySelector('.key-card [type=submit]').click())`);
    await page.getByLabel('Search by prefix').fill('b/');
    await page.waitForURL(/prefix=b/);
    expect(await page.locator('.keys-rows').count()).toBe(0);
    await see('so nothing was changed');
    await press('Cancel');
    await link('Overview').click();
    await page.getByRole('banner').getByText('Not connected').waitFor();
    await page.getByRole('img', { name: '1 node: n1 unknown' }).waitFor();
    expect(await page.locator('body').innerText()).not.toMatch(/Healthy|Degraded|leads term|up to date/);
    expect((await stretches()).at(-1)).toBe('unknown');
    node.program.child.kill('SIGCONT');
    await see('n1 leads term');
    await change(node, 'POST', '/v1/txn', { then: [{ put: 'later', value: '' }] });
    expect((await ask(node.url, 'GET', '/v1/kv/a/1'))?.body['value']).toBe('old');
  });

  it('draws the time before it was opened, and the time of a restart, as unknown', async () => {
    const node = await startLone();
    page = await browser.open(node.url);
    await see('n1 leads term');
    await page
      .getByRole('log')
      .getByRole('listitem')
      .filter({ hasText: 'is the leader' })
      .getByTitle('Show this moment')
      .click();
    await see('Past: Unknown');
    await page.getByRole('img', { name: '1 node: n1 unknown' }).waitFor();
    expect((await stretches())[0]).toBe('unknown');
    await press('Back to now');
    await node.kill();
    await node.start().ready();
    await page.locator('.time-term', { hasText: 'n1, term 2' }).first().waitFor({ state: 'attached' });
    expect((await stretches()).join(';')).toMatch(/n1, term 1;unknown;.*n1, term 2/);
    await press('Pause');
    await page.getByRole('slider', { name: 'Time shown' }).evaluate((slider: HTMLInputElement) => {
      const { left, width } = document.querySelector<HTMLElement>('.time-term.unseen')!.style;
      slider.valueAsNumber = Math.round(
        (Number(slider.max) * (parseFloat(left) + parseFloat(width) / 2)) / 100,
      );
      slider.dispatchEvent(new Event('input'));
    });
    await see('Past: Unknown');
  });

  it('works with TLS and access control behind a proxy with a path, and shows a command that adds a node', async () => {
    browser.allow(/status of (401|503)/);
    const [n1, n2, added] = await processes.machines('n1', 'n2', 'added');
    const file = (name: string): string => join(processes.directory, name);
    await n1.run('certs', file('certs'), 'all=127.0.0.1');
    for (const name of ['secret', 'password'])
      await writeFile(file(name), name === 'secret' ? 'the secret of the nodes' : PASSWORD);
    await startAll(
      [n1, n2],
      ...cluster(n1, n2),
      ...['--cluster-id', 'harbour', '--tls-dir', file('certs/all')],
      ...['--secret-file', file('secret'), '--root-password-file', file('password')],
    );
    const read = (name: string): Promise<string> => readFile(file(`certs/all/${name}`), 'utf8');
    const base = await startProxy(n1, {
      ca: await read('ca.crt'),
      cert: await read('tls.crt'),
      key: await read('tls.key'),
    });
    page = await browser.open('about:blank', { ignoreHTTPSErrors: true });
    const [socket] = await Promise.all([page.waitForEvent('websocket'), page.goto(`${base}#/keys`)]);
    expect(socket.url()).toBe(`${base.replace('https', 'wss')}v1/live`);
    await see('leads term');
    await page.getByLabel('User').fill('root');
    await page.getByLabel('Password').fill(PASSWORD);
    await press('Log in');
    await press('Write the first key');
    await page.getByLabel('Key', { exact: true }).fill('greeting');
    await page.getByLabel('Value', { exact: true }).fill('hello');
    await press('Create');
    await page.getByRole('group', { name: 'Value' }).getByText('hello').waitFor();

    await link('Members').click();
    await see(n2.peers);
    await press('Add a node');
    await page.getByLabel('Peer address of the new node').fill(added.peers);
    const [, ...words] = (await page.getByRole('dialog').locator('pre').first().innerText()).split(/[\s\\]+/);
    const reserved = ['--data-dir', added.directory, '--listen-clients', added.clients];
    const program = new ServerProcess(processes.program, [...words, ...reserved]);
    onTestFinished(async () => void (await program.stop('SIGKILL')));
    await program.logged('serving');
    await press('Add');
    await see('3 voters');

    await Promise.all([page.waitForEvent('load'), press('Log out')]);
    expect(page.url()).toBe(`${base}#/members`);
    await page.getByRole('button', { name: 'Log in' }).waitFor();
    expect(
      await page.evaluate(async () => (await fetch('v1/join-flags', { credentials: 'omit' })).status),
    ).toBe(401);
  });
});

/** Serves a node under the path `/kv/`, with TLS on both sides. Resolves with the URL. */
async function startProxy(
  { clients }: Machine,
  { ca, ...own }: Record<'ca' | 'cert' | 'key', string>,
): Promise<string> {
  const target = { host: '127.0.0.1', port: Number(clients.split(':')[1]), ca };
  const pathOf = (url = ''): string => /^\/kv(\/.*)/.exec(url)?.[1] ?? '/outside-the-path';
  const proxy = createServer(own, (asked, response) => {
    const { method, headers, url } = asked;
    const outgoing = request({ ...target, method, headers, path: pathOf(url) }, (incoming) =>
      incoming.pipe(response.writeHead(incoming.statusCode ?? 502, incoming.headers)),
    );
    asked.pipe(outgoing.on('error', () => response.destroy()));
  });
  proxy.on('upgrade', ({ url, headers }, socket) => {
    const upstream = connect(target);
    socket.on('close', () => upstream.destroy());
    upstream.on('close', () => socket.destroy());
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    upstream.write(`GET ${pathOf(url)} HTTP/1.1\r\n${lines.join('')}\r\n`);
    socket
      .on('error', () => upstream.destroy())
      .pipe(upstream.on('error', () => socket.destroy()))
      .pipe(socket);
  });
  onTestFinished(() => proxy.close().closeAllConnections());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return `https://127.0.0.1:${(proxy.address() as AddressInfo).port}/kv/`;
}
