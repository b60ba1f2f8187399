import { freePort, until } from '@seaworthy/test-support';
import type { Locator } from 'playwright-core';
import { expect, it } from 'vitest';

import { describeLivePage, PAGE_TIMING } from '../../testing/describe-live-page.ts';
import { SECRET } from '../../testing/server-cluster.ts';

// The tests must run in this order. They share one cluster, which starts out healthy and finally loses its majority.
describeLivePage('the views Overview and Members', { nodes: 3 }, (live) => {
  const region = (name: string): Locator => live.page.getByRole('region', { name, exact: true });
  const see = (name: string, text: string | RegExp): Promise<void> =>
    region(name).getByText(text).first().waitFor();
  const control = (name: string | RegExp): Locator => live.page.getByRole('button', { name });
  const post = async (path: string, body: unknown): Promise<void> => {
    const headers = { 'content-type': 'application/json' };
    const request = { method: 'POST', headers, body: JSON.stringify(body) };
    await until(path, async () => (await fetch(`${live.url}/v1/${path}`, request)).ok);
  };

  it("shows a healthy cluster's state without scrolling, and charts the store's size", async () => {
    await live.open();
    await see('Status', 'Healthy');
    await see('To do', 'Nothing to do');
    const box = await region('Activity').boundingBox();
    expect((box?.y ?? 0) + (box?.height ?? Infinity)).toBeLessThan(900);
    const chart = live.page.getByRole('figure', { name: 'Size' });
    const current = (text: string): Promise<void> =>
      chart.locator('dd').getByText(text, { exact: true }).waitFor();
    await current('0 B');
    await post('txn', { then: [{ put: 'k', value: 'x'.repeat(2_047) }] });
    await current('2.0 KiB');
    await live.page.keyboard.press('Home');
    await current('0 B');
    await live.page.keyboard.press('End');
    await current('2.0 KiB');

    const plot = chart.getByRole('slider');
    await plot.press('End');
    await chart.locator('.chart-values').getByText('2.0 KiB').waitFor();
    const end = async (): Promise<number> => Number(await plot.getAttribute('aria-valuemax'));
    const expectCursorToStayAtEnd = async (): Promise<void> => {
      const markedAt = await end();
      await until('the chart to advance', async () => (await end()) > markedAt + 1_000);
      expect(await plot.evaluate((slider) => slider.ariaValueNow === slider.ariaValueMax)).toBe(true);
    };
    await expectCursorToStayAtEnd();
    const { x = 0, width = 0 } = (await plot.boundingBox()) ?? {};
    await plot.dispatchEvent('pointerdown', { clientX: Math.ceil(x + width), pointerType: 'touch' });
    await expectCursorToStayAtEnd();
    // The key moves only the chart's cursor, and does not change the moment that the page shows.
    await plot.press('Home');
    expect(await chart.locator('dd').textContent()).toBe('2.0 KiB');
    expect(await plot.getAttribute('aria-valuetext')).toMatch(/^\d\d:\d\d:\d\d: Keys and values /);
    await plot.blur();
    await live.page.getByRole('slider', { name: 'Rate over time' }).hover();
    await live.page.locator('.chart-values').getByText('Requests').waitFor();
  });

  it('transfers leadership, and replays the election', async () => {
    const { term } = (await (await fetch(`${live.url}/v1/status`)).json()) as { term: number };
    await live.show('Members');
    await control('Make leader').first().click();
    await see('Members', /Transferring leadership to n\d: done/);
    // The transfer took only a few milliseconds, but it can still be followed in the overview.
    await live.show('Overview');
    // Events of different nodes within the same millisecond have no defined order, so the election can only be
    // identified by its term.
    for (const hasText of ['transfers leadership to', `starts an election in term ${term + 1}`])
      await live.page.getByRole('log', { name: 'Events' }).filter({ hasText }).waitFor();
    // A message is shown for only half a second, so a locator's polling could miss it. This function runs at every
    // animation frame instead.
    await Promise.all([
      live.page.waitForFunction(() =>
        /asks n\d for its vote in term \d/.test(document.querySelector('.sent')?.textContent ?? ''),
      ),
      control('replay slowly').first().click(),
    ]);
    await live.page.keyboard.press('Home');
    await live.show('Members');
    await see('Members', 'while you view the past');
    expect(await control('Remove n2').isDisabled()).toBe(true);
    // Even the end of a recording from a file does not count as the present, because the file may show the members of
    // another cluster.
    const [download] = await Promise.all([live.page.waitForEvent('download'), live.press('Save recording')]);
    const [chooser] = await Promise.all([
      live.page.waitForEvent('filechooser'),
      live.press('Open recording'),
    ]);
    await chooser.setFiles(await download.path());
    await control('Close file').press('End');
    expect(await control('Remove n2').isDisabled()).toBe(true);
    await live.press('Close file');
  });

  it('adds a member, and asks for confirmation before removing one', async () => {
    live.browser.allow(/status of (4|5)\d\d.*v1\/members\)/);
    await live.press('Add a node');
    await live.page.getByLabel('Peer address of the new node').fill('no port');
    await live.press('Add');
    await live.page.getByRole('dialog').getByText('expected host:port').waitFor();
    await live.page.getByLabel('Peer address of the new node').fill(`127.0.0.1:${await freePort()}`);
    await live.page.getByLabel('not running yet').check();
    await live.press('Add');
    await see('Members', 'Not started');
    await control('Remove unstarted').click();
    await live.press('Cancel');
    await control('Remove unstarted').click();
    await live.page.getByRole('dialog').getByText('It has no vote').waitFor();
    await live.press('Remove');
    await see('Members', /Removing unstarted.*: done/);
    await control('Remove unstarted').waitFor({ state: 'detached' });
  });

  it('sends no removal request for a member that left while the confirmation dialog was open', async () => {
    await live.open('#/members');
    await post('members', { address: `127.0.0.1:${await freePort()}`, unstarted: true });
    const remove = control('Remove unstarted');
    const id = (await remove.getAttribute('aria-label'))?.replace('Remove ', '') ?? '';
    await remove.click();
    const url = `${live.url}/v1/members/${encodeURIComponent(id)}`;
    await until('the removal', async () => (await fetch(url, { method: 'DELETE' })).ok);
    await live.page.locator('button[aria-label^="Remove unstarted"]').waitFor({ state: 'detached' });
    await live.press('Remove');
    await see('Members', 'it is not a member any more');
  });

  it('shows that a node has died, and replaces that node', async () => {
    await live.show('Overview');
    await live.cluster.servers.get('n3')?.stop();
    const port = await freePort();
    const newcomer = await live.cluster.start('n4', {
      secret: SECRET,
      join: [],
      listenPeers: { host: '127.0.0.1', port },
      listenClients: { host: '127.0.0.1', port: 0 },
      ...PAGE_TIMING,
    });
    await see('To do', /n3: no response for/);
    await see('Status', 'Degraded');
    await live.page.getByRole('img', { name: /n3 unresponsive/ }).waitFor();
    await region('To do').getByRole('link', { name: 'Open Members' }).click();
    await live.press('Replace n3');
    await live.page.getByLabel('Peer address of the new node').fill(`127.0.0.1:${port}`);
    await live.press('Replace');
    await control('Remove n3').waitFor({ state: 'detached' });
    // Unlike `see`, this shows the remaining problem if it fails.
    await expect.poll(() => region('To do').innerText(), { timeout: 30_000 }).toContain('Nothing to do');
    expect(newcomer.status()?.voters).toEqual(['n1', 'n2', expect.stringMatching(/^n4/)]);
  });

  it('says why a user who is not root cannot change the members', async () => {
    await post('users', { name: 'root', password: 'correct horse', roles: ['root'] });
    await post('users', { name: 'guest', password: 'correct horse', roles: [] });
    // An open page would load itself again.
    await live.page.goto('about:blank');
    await post('access', { enabled: true });
    const logIn = async (user: string): Promise<void> => {
      await live.open('#/members');
      await see('Members', 'log in as a user with the role root');
      await live.press('Log in');
      const dialog = live.page.getByRole('dialog');
      await dialog.getByLabel('User').fill(user);
      await dialog.getByLabel('Password').fill('correct horse');
      const roles = live.page.waitForResponse(/v3\/auth\/user\/get/);
      await live.page.keyboard.press('Enter');
      await (await roles).finished();
    };
    await logIn('guest');
    expect(await control('Add a node').getAttribute('title')).toContain('role root');
    expect(await control('Add a node').isDisabled()).toBe(true);
    await logIn('root');
    await control('Add a node').click({ trial: true });
  });

  it('keeps working without a majority, and after a node comes back', async () => {
    // A request for the user's roles may be in flight when the majority is lost.
    live.browser.allow(/status of 5\d\d.*v3\/auth/);
    await Promise.all(['n2', 'n4'].map(async (name) => await live.cluster.servers.get(name)?.stop()));
    await see('To do', /No majority/);
    await see('Members', 'without a leader');
    await see('Backups', '--serializable');
    await live.show('Overview');
    await see('Status', 'needs 1 more voter');
    await live.boot('n2');
    await see('Status', 'Degraded');
  });
});
