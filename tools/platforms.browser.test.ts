import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

import type { ClientOptions } from '@seaworthy/client';
import { startTestCluster, type TestCluster } from '@seaworthy/kv-server/testing';
import { until } from '@seaworthy/test-support';
import { chromium, type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { appOptions, bundle, BUNDLERS, EXPECTED } from './platforms.test.support.ts';

const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium';

describe.skipIf(!existsSync(executablePath))('the client in a page of another origin', () => {
  const site = createServer((_, response) =>
    response.setHeader('content-type', 'text/html').end('<!doctype html>'),
  );
  const warnings: string[] = [];
  const scripts = new Map<string, string>();
  let allowed: string;
  let cluster: TestCluster;
  let options: ClientOptions;
  let browser: Browser;

  beforeAll(async () => {
    await once(site.listen(0, '127.0.0.1'), 'listening');
    allowed = `http://localhost:${(site.address() as AddressInfo).port}`;
    cluster = await startTestCluster({
      nodes: 3,
      accessControl: true,
      server: { allowedOrigins: [allowed], onWarning: ({ message }) => warnings.push(message) },
    });
    options = await appOptions(cluster);
    for (const bundler of BUNDLERS) scripts.set(bundler, await bundle(bundler, 'browser'));
    const args = ['--no-sandbox', '--disable-gpu', '--disable-background-networking', '--no-first-run'];
    browser = await chromium.launch({ executablePath, args });
  });

  afterAll(async () => {
    await browser.close();
    await cluster.close();
    site.close();
  });

  async function open(origin = allowed, bundler = 'esbuild', prelude = ''): Promise<Page> {
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    await page.goto(origin);
    await page.evaluate(prelude);
    await page.addScriptTag({ type: 'module', content: scripts.get(bundler)! });
    await page.waitForFunction("'connect' in globalThis");
    return page;
  }

  const json = JSON.stringify;

  it('puts, gets, watches and locks with a token, bundled by Vite', async () => {
    const page = await open(allowed, 'Vite');
    expect(await page.evaluate(`useStore(${json(options)}, 'vite')`)).toEqual(EXPECTED);
  });

  it('does so through a follower alone and without Symbol.asyncDispose, bundled by esbuild', async () => {
    const statuses = await cluster.client.status();
    const follower = statuses.find((status) => status.reachable && status.role === 'follower')!.endpoint;
    const olderSymbol = `globalThis.Symbol = Object.assign(Symbol.bind(), {
      for: Symbol.for, iterator: Symbol.iterator, asyncIterator: Symbol.asyncIterator }), 0`;
    const page = await open(allowed, 'esbuild', olderSymbol);
    const narrowed = { ...options, endpoints: follower, discover: false };
    expect(await page.evaluate(`useStore(${json(narrowed)}, 'esbuild')`)).toEqual(EXPECTED);
  });

  it('goes on when the leader stops, and manages users', async () => {
    const page = await open();
    await page.evaluate(
      `connect(${json({ ...options, ...cluster.credentials })}).then((it) => void (globalThis.kv = it))`,
    );
    await page.evaluate("kv.access.setUser('zoe', { roles: ['app'], password: 'pässword?>?>' })");
    await cluster.stopLeader();
    onTestFinished(() => cluster.restart());
    expect(await page.evaluate("kv.increment('app/count')")).toMatchObject({ value: 1 });
    const login = { ...options, token: undefined, user: 'zoe', password: 'pässword?>?>' };
    expect(await page.evaluate(`connect(${json(login)}).then((it) => it.get('app/count'))`)).toMatchObject({
      text: '1',
    });
  });

  it('says what needs Node.js', async () => {
    const page = await open();
    for (const call of [
      `connect(${json(options)}).then((kv) => kv.backup('file'))`,
      `connect({ endpoints: '${new URL(cluster.endpoints[0]!).host}', tls: { ca: 'text' } })`,
    ])
      expect(await page.evaluate(`${call}.catch((error) => error.code)`)).toBe('unsupported');
  });

  it('is refused from an origin that is not allowed, and both sides name the flag', async () => {
    const origin = allowed.replace('localhost', '127.0.0.1');
    const page = await open(origin);
    const attempt = `connect(${json({ ...options, timeoutMs: 300 })})
      .then(() => 'connected', (error) => [error.code, error.message, error.cause?.message].join(' '))`;
    // On a busy machine the timeout may come before the refusal.
    const failure = await until('a refusal', () => page.evaluate<string>(attempt), {
      accept: (text) => /connected|allowed-origins/.test(text),
    });
    expect(failure).toMatch(new RegExp(`^unavailable .*--allowed-origins has ${origin}`));
    expect(warnings).toContainEqual(expect.stringMatching(`"${origin}".*--allowed-origins`));
    const read = `fetch('${cluster.endpoints[0]}/v1/status').then(() => 'read', (error) => error.name)`;
    expect(await page.evaluate(read)).toBe('TypeError');
  });
});
