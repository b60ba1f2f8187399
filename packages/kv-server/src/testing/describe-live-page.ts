import { freePorts } from '@seaworthy/test-support';
import type { TestBrowser } from '@seaworthy/test-support/browser';
import { describeInBrowser } from '@seaworthy/test-support/describe-in-browser';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll } from 'vitest';

import type { KvServer } from '../server/kv-server.ts';
import type { KvServerOptions } from '../server/server-options.ts';
import { SECRET, ServerCluster } from './server-cluster.ts';

/** Slow enough that a busy machine causes few elections. */
export const PAGE_TIMING = { heartbeatMs: 30, electionTimeoutMs: 300 };

/** A cluster and one browser tab. The fields of this class are set once the tests run. */
export class LivePageFixture {
  cluster!: ServerCluster;
  page!: Page;
  /** The client URL of n1. */
  url!: string;
  readonly browser: TestBrowser;
  readonly #names: readonly string[];
  readonly #options: Partial<KvServerOptions>;
  #ports: readonly number[] = [];

  constructor(browser: TestBrowser, nodes: number, options: Partial<KvServerOptions>) {
    this.browser = browser;
    this.#names = Array.from({ length: nodes }, (_, position) => `n${position + 1}`);
    this.#options = options;
  }

  async start(): Promise<void> {
    this.cluster = await ServerCluster.create();
    await this.cluster.setMembers(...this.#names);
    this.#ports = await freePorts(this.#names.length);
    const ready = async (): Promise<void> => {
      const servers = await Promise.all(this.#names.map((name) => this.boot(name)));
      await Promise.all(servers.map((server) => server.ready()));
      this.url = (servers[0] as KvServer).clientUrl;
    };
    [this.page] = await Promise.all([this.browser.open('about:blank'), ready()]);
  }

  /** Starts or restarts a member, always at the same address. */
  boot(name: string): Promise<KvServer> {
    const listenClients = { host: '127.0.0.1', port: this.#ports[this.#names.indexOf(name)] ?? 0 };
    return this.cluster.start(name, { ...PAGE_TIMING, secret: SECRET, listenClients, ...this.#options });
  }

  /** Reloads the page, at a fragment such as `#/keys`. */
  async open(fragment = '', url = this.url): Promise<void> {
    await this.page.goto('about:blank');
    await this.page.goto(`${url}/${fragment}`);
  }

  /** Follows a link of the navigation. */
  show(view: string): Promise<void> {
    return this.page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name: view }).click();
  }

  press(name: string | RegExp): Promise<void> {
    return this.page.getByRole('button', { name, exact: true }).click();
  }
}

/**
 * Defines a suite of tests of the live page that share a cluster and a browser. Each test fails if the page logs an
 * error.
 */
export function describeLivePage(
  name: string,
  { nodes, ...options }: { readonly nodes: number } & Partial<KvServerOptions>,
  define: (live: LivePageFixture) => void,
): void {
  describeInBrowser(name, (browser) => {
    const live = new LivePageFixture(browser, nodes, options);
    beforeAll(() => live.start(), 60_000);
    afterAll(() => live.cluster.close());
    define(live);
  });
}
