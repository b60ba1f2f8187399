import type { Locator } from 'playwright-core';
import { expect, it } from 'vitest';

import { describeLivePage } from '../../testing/describe-live-page.ts';

const PASSWORD = 'correct horse';

describeLivePage('the view Access', { nodes: 1 }, (live) => {
  let token = '';
  const see = (text: string | RegExp): Promise<void> => live.page.getByText(text).first().waitFor();
  const input = (label: string): Locator => live.page.getByLabel(label, { exact: true });
  const call = (path: string, body?: object): Promise<Response> =>
    fetch(`${live.url}/v1/${path}`, {
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) }),
    });
  const fillUser = async (name: string): Promise<void> => {
    await input('Name').fill(name);
    await input('Password').fill(PASSWORD);
    await input('Repeat the password').fill(PASSWORD);
  };

  it('creates roles, users and tokens, and shows a new token only once', async () => {
    await live.open('#/access');
    await live.press('Create an administrator');
    await fillUser('ada');
    await live.press('Create user');
    await live.press('New role');
    await input('Name').fill('<b>shop');
    await input('Key of permission 1').fill('shop/');
    await live.press('Create role');
    await see('Read the prefix shop/');
    await live.press('New user');
    await fillUser('bob');
    await input('<b>shop').check();
    await live.press('Create user');
    await live.page.getByRole('row', { name: 'bob <b>shop password' }).waitFor();
    await live.press('New token');
    await live.press('Create token');
    token = await input('The new token').inputValue();
    expect(live.page.url()).toBe(`${live.url}/#/access`);
    await live.press('Done');
    await live.page.getByRole('row', { name: /^bob \w{12} in (90 d|89 d)/ }).waitFor();
    expect(await live.page.content()).not.toContain(token.split('.')[1]);
  });

  it('deletes a user and a role whose names cannot be used in a URL', async () => {
    await call('roles', { name: '.', permissions: [] });
    await call('users', { name: '..', roles: [] });
    await live.open('#/access');
    for (const what of ['user ..', 'role .']) {
      await live.press(`Delete ${what}`);
      await live.press('Delete');
      await see(`Deleted the ${what}.`);
      await live.page.getByRole('button', { name: `Delete ${what}` }).waitFor({ state: 'detached' });
    }
  });

  it('turns access control on only if the password is correct, and protects the last root user', async () => {
    await live.press('Turn on…');
    await input('Password').fill('wrong horse');
    await live.press('Turn on');
    await see('not the password of ada, so access control is off again');
    expect((await call('users')).status).toBe(200);
    await input('Password').fill(PASSWORD);
    await live.press('Turn on');
    await see('ada (you)');
    expect((await call('users')).status).toBe(403);
    expect(await live.page.getByRole('button', { name: /^Revoke token/ }).count()).toBe(1);
    expect(await live.page.getByRole('button', { name: 'Delete user ada' }).isDisabled()).toBe(true);
    await live.press('Edit user ada');
    await live.page.getByLabel('root (may do everything)').uncheck();
    await live.press('Save');
    await see('you would be locked out.');
    await live.press('Cancel');
  });

  it('revokes a token after asking for confirmation', async () => {
    const { lease } = (await (await call('leases', { ttlMs: 3_600_000 })).json()) as { lease: number };
    const then = [`shop/job/${lease}`, 'secret'].map((put) => ({ put, value: '', lease }));
    const headers = { authorization: `Basic ${btoa(`ada:${PASSWORD}`)}`, 'content-type': 'application/json' };
    await fetch(`${live.url}/v1/txn`, { method: 'POST', headers, body: JSON.stringify({ then }) });
    await live.press(/^Revoke token/);
    await live.press('Revoke');
    await see('There are no tokens');
    expect((await call('users')).status).toBe(401);
  });

  it('shows a user with few rights only what that user may see', async () => {
    await live.open('#/access');
    await input('User').fill('bob');
    await input('Password').fill(PASSWORD);
    await live.press('Log in');
    await see('Only a user with the role root may see');
    await see('Read the prefix shop/');
    await live.show('Leases and locks');
    await live.page
      .getByRole('row', { name: /shop\/job Lock lease 1/ })
      .getByRole('link', { name: '1' })
      .click();
    await see('the lease may have others');
    expect(await live.page.getByText('secret').count()).toBe(0);
    expect(await live.page.getByRole('button', { name: 'Revoke lease 1' }).isDisabled()).toBe(true);
  });
});
