import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { ClientOptions } from '@seaworthy/client';
import { startServer } from '@seaworthy/kv-server';
import { startTestCluster, type TestCluster } from '@seaworthy/kv-server/testing';
import { TestProcess, until } from '@seaworthy/test-support';
import { chromium, type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { appOptions, bundle, BUNDLERS, EXPECTED } from './platforms.test.support.ts';

const SERVER = fileURLToPath(new URL('../../packages/kv-server/bin/seaworthy-server.js', import.meta.url));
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
      client: { timeoutMs: 60_000 },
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
    const page = await browser.newPage({ ignoreHTTPSErrors: true });
    onTestFinished(() => page.close());
    await page.goto(origin);
    await page.evaluate(prelude);
    await page.addScriptTag({ type: 'module', content: scripts.get(bundler)! });
    await page.waitForFunction("'connect' in globalThis");
    return page;
  }

  const json = JSON.stringify;

  it('works with a token when it is bundled by Vite', async () => {
    const page = await open(allowed, 'Vite');
    expect(await page.evaluate(`useStore(${json(options)}, 'vite')`)).toEqual(EXPECTED);
  });

  it('works without Symbol.asyncDispose when it is bundled by esbuild', async () => {
    // A busy machine can cause an election.
    const { endpoint: follower } = await until('a follower', async () =>
      (await cluster.client.status()).find((status) => status.reachable && status.role === 'follower'),
    );
    const olderSymbol = `globalThis.Symbol = Object.assign(Symbol.bind(), {
      for: Symbol.for, iterator: Symbol.iterator, asyncIterator: Symbol.asyncIterator }), 0`;
    const page = await open(allowed, 'esbuild', olderSymbol);
    const narrowed = { ...options, endpoints: follower, discover: false };
    expect(await page.evaluate(`useStore(${json(narrowed)}, 'esbuild')`)).toEqual(EXPECTED);
  });

  it('keeps working when the leader stops, and manages users', async () => {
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

  it('connects over TLS to a server that asks for a client certificate', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'seaworthy-browser-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const certs = new TestProcess(process.execPath, [SERVER, 'certs', 'certs', 'n1=127.0.0.1'], {
      cwd: directory,
    });
    expect(await certs.exited(), certs.output).toBe(0);
    const pem = (name: string): string => readFileSync(join(directory, 'certs', 'n1', name), 'utf8');
    await using server = await startServer({
      nodeId: 'n1',
      dataDirectory: join(directory, 'data'),
      tls: { read: () => ({ ca: pem('ca.crt'), cert: pem('tls.crt'), key: pem('tls.key') }) },
      allowedOrigins: [allowed],
    });
    const page = await open();
    const secure = { ...options, endpoints: server.clientUrl, token: undefined };
    expect(await page.evaluate(`connect(${json(secure)}).then((kv) => kv.get('a'))`)).toBeNull();
  });

  it('fails with "unsupported" for the features that need Node.js', async () => {
    const page = await open();
    for (const call of [
      `connect(${json(options)}).then((kv) => kv.backup('file'))`,
      `connect({ endpoints: '${new URL(cluster.endpoints[0]!).host}', tls: { ca: 'text' } })`,
    ])
      expect(await page.evaluate(`${call}.catch((error) => error.code)`)).toBe('unsupported');
  });

  it('is refused with a hint about --allowed-origins if its origin is not allowed', async () => {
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
