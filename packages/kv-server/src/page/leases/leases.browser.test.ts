import { connect, type Client } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import type { Locator } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';

import { describeLivePage } from '../../testing/describe-live-page.ts';

const HOSTILE = '<img src=x onerror="window.pwned=1">';
const LONG_ID = 0x694d_77aa_9e38_260fn;
const ttlMs = 3_600_000;

describeLivePage('the view Leases and locks', { nodes: 2, electionTimeoutMs: 600 }, (live) => {
  let kv: Client;
  beforeAll(async () => {
    kv = await connect(live.url);
  });
  afterAll(() => kv.close());
  // A read may be in flight when the leader is lost, which a busy machine can cause at any time.
  beforeEach(() => live.browser.allow(/status of 50[34]/));

  const row = (name: string | RegExp): Locator => live.page.getByRole('row', { name });
  const see = (text: string | RegExp): Promise<void> => live.page.getByText(text).first().waitFor();
  const follow = (name: string): Promise<void> => live.page.getByRole('link', { name }).first().click();
  const lookUp = async (label: string, text: string): Promise<void> => {
    await live.page.getByLabel(label).fill(text);
    await live.page.keyboard.press('Enter');
  };
  const etcd = (path: string, body: object): Promise<unknown> =>
    until(path, async () => {
      const response = await fetch(`${live.url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
      return response.ok;
    });

  it('shows the holders and waiters of locks, and warns which keys a revocation will delete', async () => {
    await live.page.clock.setFixedTime('2001-01-01');
    await live.open('#/leases');
    await see('There are no leases');
    await etcd('lease/grant', { ID: String(LONG_ID), TTL: 7_200 });
    await etcd('lock/lock', { name: btoa(HOSTILE), lease: String(LONG_ID) });
    const waiting = kv.lock(HOSTILE, { ttlMs });
    waiting.catch(() => undefined);
    const semaphore = kv.semaphore('exports', { permits: 2, ttlMs });
    await Promise.all([semaphore.acquire(), semaphore.acquire()]);
    await until('the waiter', async () => (await kv.count({ prefix: HOSTILE })) === 2);
    await live.open('#/leases');
    await row(/exports Semaphore, 2 of 2 permits taken leases \d+ ?, \d+ nobody/).waitFor();
    await follow(HOSTILE);
    await row(/^holds \d{16} .*694d77aa9e38260f 1 (2 h|1 h 5\d min)/).waitFor();
    await row(/^waits #1 \d /).waitFor();
    await follow('All leases and locks');
    await lookUp('ID of a lease', LONG_ID.toString(16));
    await see(String(LONG_ID));
    const revoke = live.page.getByRole('button', { name: /^Revoke lease/ });
    await revoke.click();
    await live.page.getByRole('dialog').getByText(`${HOSTILE}/694d77aa9e38260f`).waitFor();
    await live.press('Cancel');
    expect(await kv.count({ prefix: HOSTILE })).toBe(2);
    await revoke.click();
    await live.press('Revoke');
    await see('which deleted 1 key.');
    await see('There is no lease');
    const { token } = await waiting;
    await live.page.goBack();
    await row(new RegExp(`Lock lease \\d nobody ${token} `)).waitFor();
    await follow('exports/');
    await see('permits=2');
    expect(await live.page.evaluate('window.pwned')).toBeUndefined();
  });

  it('limits its search for locks to 1,000 leases, until the user asks for a full search', async () => {
    const grants = (first: number): object[] =>
      Array.from({ length: 600 }, (_, offset) => ({ grant: ttlMs, lease: first + offset }));
    for (const first of [1_000, 1_600]) await kv.transaction({ then: grants(first) } as never);
    await kv.put('hidden/1600', '', { lease: 1_600 });
    await live.open('#/leases?leases=81');
    await see('1,201–1,203 of 1,203');
    await see('Only 1,000 of the leases were searched');
    expect(await row(/hidden/).count()).toBe(0);
    await live.press('Search all leases');
    await row(/hidden Lock lease 1600/).waitFor();
  });

  it('asks to confirm only the latest revocation if the user starts two in a row', async () => {
    const { page } = live;
    await live.open('#/leases?lease=1000');
    const revoke = page.getByRole('button', { name: /^Revoke lease/ });
    await revoke.waitFor();
    // Delay the keys of the first lease until the confirmation dialog for the second lease is open.
    await page.evaluate(`{
      const original = fetch;
      const held = new Promise((resolve) => (window.release = resolve));
      window.fetch = async (...request) => {
        window.fetch = original;
        const response = await original(...request);
        const body = await response.json();
        await held;
        return Object.assign(response, { json: async () => body });
      };
      document.querySelector('[aria-label="Revoke lease 1000"]').click();
      location.hash = '#/leases?lease=1001';
    }`);
    await live.press('Revoke lease 1001');
    await page.getByRole('dialog', { name: 'Revoke lease 1001?' }).waitFor();
    await page.evaluate('release(), new Promise(requestAnimationFrame)');
    expect(await page.getByRole('dialog').getAttribute('aria-label')).toBe('Revoke lease 1001?');
    await live.press('Cancel');
  });

  it('reports that there is no majority, and disables revocation', async () => {
    await live.open('#/leases?lease=1600');
    await see('hidden/1600');
    await live.cluster.servers.get('n2')?.stop();
    await see('no majority, so leases and locks cannot be read');
    expect(await live.page.getByRole('button', { name: 'Revoke lease 1600' }).isDisabled()).toBe(true);
  });
});
