import { until } from '@seaworthy/test-support';
import type { Locator } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';

import { describeLivePage } from '../../testing/describe-live-page.ts';

const HOSTILE = '<img src=x onerror="window.pwned=1">';

interface Stored {
  readonly value: string;
  readonly lease: number | undefined;
}

describeLivePage('the view Keys', { nodes: 3, electionTimeoutMs: 1_000 }, (live) => {
  const post = async <Answer>(path: string, body: unknown): Promise<Answer> => {
    const headers = { 'content-type': 'application/json', 'seaworthy-pass-on': 'true' };
    const response = await fetch(`${live.url}${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    expect(response.status).toBeLessThan(300);
    return (await response.json()) as Answer;
  };
  /** Runs a transaction. In these helpers, keys and values are strings with one character per byte. */
  const transact = <Answer>(...then: readonly unknown[]): Promise<Answer> =>
    post('/v1/txn', { encoding: 'base64', keyEncoding: 'base64', then });
  const put = (key: string, value: string, lease?: number): unknown => ({
    put: btoa(key),
    value: btoa(value),
    lease,
  });
  const stored = async (key: string): Promise<Stored | null> => {
    const { results } = await transact<{ results: [{ items: Stored[] }] }>({ get: btoa(key) });
    const [item] = results[0].items;
    return item === undefined ? null : { value: atob(item.value), lease: item.lease };
  };
  const go = (query: string): Promise<unknown> =>
    live.page.evaluate(`location.hash = ${JSON.stringify(`#/keys?${query}`)}`);
  const see = (text: string | RegExp): Promise<void> => live.page.getByText(text).first().waitFor();
  const value = (): Locator => live.page.getByRole('group', { name: 'Value' });
  const link = (name: string | RegExp): Locator => live.page.getByRole('link', { name, exact: true });
  const command = async (line: string): Promise<void> => {
    await live.page.getByLabel('Command', { exact: true }).fill(line);
    await live.page.keyboard.press('Enter');
  };
  /** Types at the start of the value, and saves. */
  const prepend = async (text: string): Promise<void> => {
    await live.press('Edit');
    await live.page.getByLabel('New value').press('Control+Home');
    await live.page.keyboard.insertText(text);
    await live.press('Save');
    await value().waitFor();
  };

  it('manages a key that contains special characters, from creation to deletion', async () => {
    const { page } = live;
    const key = `app/${HOSTILE}`;
    await until('the feature level of transactions', () =>
      transact({ delete: btoa(key) }).catch(() => false),
    );
    await live.open('#/keys');
    await live.press('Write the first key');
    await page.getByLabel('Key', { exact: true }).fill(key);
    await page.getByLabel('Value', { exact: true }).fill(HOSTILE);
    await live.press('Create');
    await value().getByText(HOSTILE).waitFor();
    await live.press('Edit');
    await page.getByLabel('New value').fill('{"id":9007199254740993}');
    // Another client writes first.
    await transact(put(key, 'theirs'));
    await live.press('Save');
    await see('Another client has changed this key');
    await live.press('Show the newest');
    await page.locator('.added').getByText('theirs').waitFor();
    await live.press(/^Overwrite revision/);
    await live.press('JSON');
    await see('"id": 9007199254740993');
    await live.press('Older');
    await live.press('Compare with the newest');
    await page.locator('.removed').getByText('theirs').waitFor();
    await live.press('Newer');
    await live.press('Delete…');
    await live.press('Cancel');
    expect(await stored(key)).not.toBeNull();
    await live.press('Delete…');
    await live.press('Delete');
    await link('Show its last value').click();
    expect(await stored(key)).toBeNull();
    await live.press('Restore…');
    await live.press('Restore');
    await page.getByRole('button', { name: 'Edit' }).waitFor();
    expect((await stored(key))?.value).toBe('{"id":9007199254740993}');
    expect(await page.evaluate('window.pwned')).toBeUndefined();
  });

  it('changes only the edited part of a value when saving', async () => {
    const { lease } = await post<{ lease: number }>('/v1/leases', { ttlMs: 600_000 });
    const cases = [
      ['..', /^\.\.$/, 'one\r\ntwo\r\n'],
      ['odd%2F#?+ \n\xff', /^odd%2F#\?\+ /, 'a\r\nb\nc\r\0\xff\\n'],
      ['\xc3\xa9'.repeat(32_768), /^éé/, 'long\n'],
    ] as const;
    await transact(...cases.map(([key, , text]) => put(key, text, lease)));
    await go('flat=1');
    for (const [key, name, text] of cases) {
      await link(name).click();
      await prepend('ü');
      expect(await stored(key)).toEqual({ value: `\xc3\xbc${text}`, lease });
    }
    expect(await link(`Lease ${lease}`).first().getAttribute('href')).toBe(`#/leases?lease=${lease}`);
    await command(String.raw`put .. "\xff\r"`);
    await see(`The key keeps lease ${lease}`);
    expect(await stored('..')).toEqual({ value: '\xff\r', lease });
    await command('get ..');
    await live.page
      .getByRole('log')
      .locator('.escape', { hasText: String.raw`\xff\r` })
      .waitFor();
    await command('del ..');
    await live.press('Delete');
    await until('the deletion', async () => (await stored('..')) === null);
    await live.page.getByLabel('Command', { exact: true }).fill('get ap');
    await live.page.locator('datalist option[value*="app/"]').waitFor({ state: 'attached' });
  });

  it('names the affected key if an action fails after the user has opened another key', async () => {
    await transact(put('slow/a', 'a'), put('slow/b', 'b'));
    await go('key=slow/a');
    await value().getByText('a', { exact: true }).waitFor();
    await live.press('Edit');
    await live.page.getByLabel('New value').fill('mine');
    await transact(put('slow/a', 'theirs'));
    let release = (): void => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    await live.page.route('**/v1/txn', (route) => held.then(() => route.continue()), { times: 1 });
    await live.press('Save');
    await link('b').click();
    await value().getByText('b', { exact: true }).waitFor();
    release();
    await see('slow/a: Another client has changed this key');
    await link('a').click();
    await live.press('Cancel');
    await go('flat=1');
  });

  it('sends the writes from the prompt in the order in which they were entered', async () => {
    await live.open('#/keys');
    const answers = live.page.getByRole('form', { name: 'Prompt' }).getByRole('log');
    const enter = async (line: string): Promise<void> => {
      await live.page.getByLabel('Command', { exact: true }).fill(line);
      await live.page.keyboard.press('Enter');
    };
    let release = (): void => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    await live.page.route('**/v1/txn', (route) => held.then(() => route.continue()), { times: 1 });
    await Promise.all([live.page.waitForRequest('**/v1/txn'), enter('put slow/c first')]);
    await enter('append slow/c +second');
    await enter('list slow/c');
    await answers.getByText('> list slow/c').waitFor();
    release();
    for (const line of ['> put slow/c', '> append slow/c']) await answers.getByText(line).waitFor();
    await go('key=slow/c');
    expect(await value().textContent()).toBe('first+second');
    await go('flat=1');
  });

  it('lets the user browse keys, with a URL for each state', async () => {
    const { page } = live;
    await transact(...Array.from({ length: 120 }, (_, at) => put(`shop/${100 + at}`, 'abc')));
    await page.getByRole('heading', { name: 'Keys', level: 2 }).click();
    await page.keyboard.type('/shop/');
    await see('120 keys');
    await live.press('Next');
    await page.locator('tbody tr', { hasText: /^1503 B\d+$/ }).waitFor();
    await live.press('Last');
    await link('219').waitFor();
    await live.press('Previous');
    await link('120').waitFor();
    await page.goBack();
    await link('219').click();
    await page.reload();
    await value().getByText('abc').waitFor();
    await page.mouse.move(0, 0);
    await transact(put('shop/219', 'changed'), put('shop/220', ''));
    await Promise.all([link('220').waitFor(), value().getByText('changed').waitFor(), see('121 keys')]);
  });

  it('says that a change may still take effect if it was sent but not answered, and warns before a draft is lost', async () => {
    live.browser.allow(/ERR_FAILED/);
    await go('key=shop/100');
    await live.press('Edit');
    await live.page.getByLabel('New value').fill('draft');
    await live.page.route('**/v1/txn', (route) => route.abort(), { times: 1 });
    await live.press('Save');
    await see('may still take effect');
    const isAsked = (): Promise<boolean> =>
      live.page.evaluate(() => !window.dispatchEvent(new Event('beforeunload', { cancelable: true })));
    expect(await isAsked()).toBe(true);
    await live.press('Cancel');
    expect(await isAsked()).toBe(false);
  });

  it.each([
    ['the node', { json: { error: 'no answer arrived', code: 'outcome_unknown' } }],
    ['a proxy', { body: 'Gateway Timeout' }],
  ])('does not call a deletion failed if %s has lost track of it', async (_who, answer) => {
    live.browser.allow(/status of 504/);
    await transact(put('doubt/1', ''));
    await live.open('#/keys?prefix=doubt/');
    await live.press('Delete prefix…');
    await see('Delete 1 key?');
    await live.page.route('**/v1/txn', (route) => route.fulfill({ status: 504, ...answer }), { times: 1 });
    await live.press('Delete 1 key');
    const said = await live.page.locator('.notice', { hasText: 'doubt/' }).innerText();
    await live.press('Dismiss');
    expect(said).toContain('may still take effect');
    expect(said).not.toContain('failed');
  });

  it('sends no change while only a proxy answers for the node', async () => {
    live.browser.allow(/status of 502/);
    await transact(put('proxied', 'old'));
    await live.open('#/keys?key=proxied');
    await live.press('Edit');
    await live.page.getByLabel('New value').fill('new');
    await live.page.route('**/v1/access', (route) => route.fulfill({ status: 502, body: 'Bad Gateway' }));
    onTestFinished(() => live.page.unroute('**/v1/access'));
    await live.press('Save');
    await see('so nothing was changed');
    await live.press('Cancel');
    expect(await stored('proxied')).toEqual({ value: 'old' });
    // The page keeps asking who the user is, and the next test does not expect the proxy's errors.
    await live.page.goto('about:blank');
  });

  it('creates a deleted key again with its lease, and asks if the lease has ended', async () => {
    live.browser.allow(/status of 404/);
    const { lease } = await post<{ lease: number }>('/v1/leases', { ttlMs: 600_000 });
    await transact(put('leased', 'a', lease));
    await live.open('#/keys?key=leased');
    const createAgainAfter = async (deletion: object): Promise<void> => {
      await live.press('Edit');
      await transact(deletion);
      await live.press('Show the newest');
      await live.press('Create again');
    };
    await createAgainAfter({ delete: btoa('leased') });
    await value().waitFor();
    expect(await stored('leased')).toEqual({ value: 'a', lease });
    await createAgainAfter({ revoke: lease });
    await see(`Its lease ${lease} has ended`);
    expect(await stored('leased')).toBeNull();
    await live.press('Create without a lease');
    await value().waitFor();
    expect(await stored('leased')).toEqual({ value: 'a', lease: undefined });
  });

  it('deletes a prefix, but no key that the confirmation did not count', async () => {
    await transact(...['old/1', 'old/deep/2', 'old0'].map((key) => put(key, '')));
    await go('prefix=old/');
    await live.press('Delete prefix…');
    await see('Delete 2 keys?');
    await transact(put('old/3', ''));
    await live.press('Delete 2 keys');
    await see('Another client has added keys');
    await live.press('Delete prefix…');
    await live.press('Delete 3 keys');
    await see('Deleted 3 keys');
    expect([await stored('old/deep/2'), await stored('old0')]).toEqual([null, { value: '' }]);
    await live.press('Dismiss');
  });

  it('brings a tapped key into view on a phone', async () => {
    await live.page.setViewportSize({ width: 390, height: 844 });
    await go('prefix=shop/');
    await link('149').click();
    await until('the value on the screen', async () => {
      const { y = -1 } = (await value().boundingBox()) ?? {};
      return y > 0 && y < 700;
    });
    await link(/Back to the list/).click();
    await link('149').waitFor();
    await live.page.setViewportSize({ width: 1440, height: 900 });
  });

  it("lists only the keys that the user's roles allow", async () => {
    live.browser.allow(/status of (40[13]|503)/);
    await post('/v1/roles', { name: 'shop', permissions: [{ prefix: 'shop/', access: 'read' }] });
    await post('/v1/users', { name: 'root', password: 'correct horse', roles: ['root'] });
    await post('/v1/users', { name: 'ada', password: 'correct horse', roles: ['shop'] });
    // An open page would load itself again.
    await live.page.goto('about:blank');
    await post('/v1/access', { enabled: true });
    await live.open('#/keys');
    await live.page.getByLabel('User', { exact: true }).fill('ada');
    await live.page.getByLabel('Password', { exact: true }).fill('correct horse');
    await live.page.keyboard.press('Enter');
    await link('shop/').click();
    await link('100').click();
    await value().getByText('abc').waitFor();
    expect(await live.page.getByRole('button', { name: 'Edit' }).isDisabled()).toBe(true);
  });

  it("reads its server's local copy when there is no majority, and says so", async () => {
    live.browser.allow(/status of 503/);
    await Promise.all(['n2', 'n3'].map(async (name) => await live.cluster.servers.get(name)?.stop()));
    await see('this server’s own copy');
    await link('101').click();
    await live.page.getByRole('heading', { name: 'shop/101' }).waitFor();
    await value().getByText('abc').waitFor();
  });
});
