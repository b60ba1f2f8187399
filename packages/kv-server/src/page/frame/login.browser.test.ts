import type { Locator } from 'playwright-core';
import { beforeAll, expect, it } from 'vitest';

import { describeLivePage } from '../../testing/describe-live-page.ts';

const PASSWORD = 'correct horse';
const SECRETS = /classified|hunter2|my draft/;

describeLivePage('the end of a login', { nodes: 1 }, (live) => {
  const call = async (method: string, path: string, body?: object): Promise<Record<string, string>> => {
    const response = await fetch(`${live.url}/v1/${path}`, {
      method,
      headers: { authorization: `Basic ${btoa(`admin:${PASSWORD}`)}`, 'content-type': 'application/json' },
      body: body === undefined ? null : JSON.stringify(body),
    });
    expect(response.status, path).toBeLessThan(300);
    return (await response.json()) as Record<string, string>;
  };
  const input = (label: string): Locator => live.page.getByLabel(label, { exact: true });
  const logIn = async (user: string): Promise<void> => {
    await input('User').fill(user);
    await input('Password').fill(PASSWORD);
    await live.press('Log in');
    await live.page.getByRole('banner').getByText(`Logged in as ${user}`).waitFor();
  };
  /** Puts secrets into the prompt's output, a draft, the URL, the title and the browser's history. */
  const work = async (): Promise<void> => {
    await input('Command').fill('get classified/x');
    await live.page.keyboard.press('Enter');
    await live.page.getByRole('log').getByText('hunter2').waitFor();
    await live.page.getByRole('link', { name: 'classified/' }).click();
    await live.press('New key');
    await input('Value').fill('my draft');
    await live.page.getByRole('link', { name: 'x', exact: true }).click();
    await live.page.getByRole('heading', { name: 'classified/x' }).waitFor();
    expect(await live.page.title()).toContain('classified');
  };
  /** All that a person at the screen can see. The script is left out, and the values of fields are included. */
  const onScreen = (): Promise<string> =>
    live.page.evaluate(() =>
      [
        location.href,
        document.title,
        document.body.innerText,
        ...[...document.querySelectorAll<HTMLInputElement>('input, textarea, option')].map(
          ({ value }) => value,
        ),
      ].join('\n'),
    );
  const reloadedBy = async (end: () => Promise<unknown>): Promise<void> => {
    await Promise.all([live.page.waitForEvent('load'), end()]);
    await live.page.locator('main .card').first().waitFor();
  };
  const expectNothingForNextUser = async (): Promise<void> => {
    expect(await onScreen()).not.toMatch(SECRETS);
    await logIn('guest');
    await live.press('New key');
    await input('Value').waitFor();
    expect(await onScreen()).not.toMatch(SECRETS);
  };

  beforeAll(async () => {
    await call('POST', 'txn', { then: [{ put: 'classified/x', value: 'hunter2' }] });
    await call('POST', 'roles', { name: 'guest', permissions: [{ prefix: 'public/', access: 'readwrite' }] });
    await call('POST', 'users', { name: 'guest', password: PASSWORD, roles: ['guest'] });
    await call('POST', 'users', { name: 'admin', password: PASSWORD, roles: ['root'] });
  });

  it('clears what was read without a login when access control is turned on', async () => {
    live.browser.allow(/status of 401/);
    await live.open('#/keys');
    await work();
    await reloadedBy(() => call('POST', 'access', { enabled: true }));
    await live.page.getByText('Access control was turned on').waitFor();
    await expectNothingForNextUser();
  });

  it('clears the page when the token is revoked, even in a view that needs no login', async () => {
    live.browser.allow(/status of 401/);
    const { id = '', token = '' } = await call('POST', 'tokens', { user: 'admin' });
    await live.open('#/keys');
    await live.press('Use a token');
    await input('Token').fill(token);
    await live.press('Log in');
    await work();
    await live.show('Overview');
    await reloadedBy(() => call('DELETE', `tokens/${id}`));
    await live.page.getByText('The server no longer accepts your credentials').waitFor();
    // The previous entry of the history had the key in its URL.
    await live.page.goBack();
    await input('User').waitFor();
    await expectNothingForNextUser();
  });

  it.each<[string, () => Promise<unknown>]>([
    ['the user logs out', () => live.press('Log out')],
    ['the page is reloaded', () => live.page.reload()],
    ['the password is changed', () => call('POST', 'users', { name: 'ada', password: 'another horse' })],
    ['the user is deleted', () => call('DELETE', 'users/ada')],
  ])('clears the page when %s', async (_, end) => {
    live.browser.allow(/status of 401/);
    await call('POST', 'users', { name: 'ada', password: PASSWORD, roles: ['root'] });
    await live.open('#/keys');
    await logIn('ada');
    await work();
    await reloadedBy(end);
    await expectNothingForNextUser();
  });

  it('is blank at once if the page cannot be loaded again', async () => {
    await live.open('#/keys');
    await logIn('admin');
    await work();
    // A browser stays on the page after this status, as it does while the server hangs.
    await live.page.route(`${live.url}/`, (route) => route.fulfill({ status: 204 }), { times: 1 });
    await live.press('Log out');
    // The page goes on asking who the user is. The answer must not end the login again, with another reason.
    for (let count = 0; count < 2; count++) await live.page.waitForResponse(`${live.url}/v1/access`);
    await live.page.getByText('You are logged out').waitFor();
    expect(await onScreen()).not.toMatch(SECRETS);
  });

  it('keeps the login when the user changes the password, and ends it when access control is turned off', async () => {
    live.browser.allow(/status of 401/);
    await live.open('#/access');
    await logIn('guest');
    await live.press('Change password');
    for (const field of await live.page.getByRole('dialog').locator('[autocomplete=new-password]').all())
      await field.fill('another horse');
    await live.page.keyboard.press('Enter');
    await live.page.getByRole('dialog').waitFor({ state: 'detached' });
    await live.show('Keys');
    await input('Command').fill('put public/a 1');
    await live.page.keyboard.press('Enter');
    await live.page.getByText('Done, revision').waitFor();
    await reloadedBy(() => call('POST', 'access', { enabled: false }));
    await live.page.getByText('Access control was turned off').waitFor();
    expect(await onScreen()).not.toContain('Done, revision');
  });
});
