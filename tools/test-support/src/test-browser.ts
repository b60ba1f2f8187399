import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core';

export const CHROMIUM_PATH: string = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium';
export const HAS_CHROMIUM: boolean = existsSync(CHROMIUM_PATH);

export const SCREENS = {
  desktop: { width: 1440, height: 900 },
  phone: { width: 390, height: 844 },
} as const;

/**
 * A Chromium browser that collects the errors and warnings of its pages. It is launched when the first page is opened.
 */
export class TestBrowser {
  #browser: Promise<Browser> | null = null;
  #errors: string[] = [];
  #allowed: RegExp[] = [];

  async open(url: string, options: BrowserContextOptions = {}): Promise<Page> {
    this.#browser ??= chromium.launch({
      executablePath: CHROMIUM_PATH,
      args: ['--no-sandbox', '--disable-gpu'],
    });
    const page = await (await this.#browser).newPage({ viewport: SCREENS.desktop, ...options });
    page.on('console', (message) => {
      if (['error', 'warning'].includes(message.type()))
        this.#errors.push(`${message.text()} (${message.location().url})`);
    });
    page.on('pageerror', (error) => this.#errors.push(error.stack ?? error.message));
    await page.goto(url);
    return page;
  }

  /**
   * Ignores errors that match the patterns until the next {@link takeErrors}. For example, Chromium itself logs each
   * failed request as an error.
   */
  allow(...patterns: readonly RegExp[]): void {
    this.#allowed.push(...patterns);
  }

  /** The errors since the last call, without duplicates. */
  takeErrors(): string[] {
    const errors = this.#errors.filter((text) => !this.#allowed.some((pattern) => pattern.test(text)));
    this.#errors = [];
    this.#allowed = [];
    return [...new Set(errors)];
  }

  async close(): Promise<void> {
    await (await this.#browser)?.close();
    this.#browser = null;
  }
}

interface AxeViolation {
  readonly id: string;
  readonly impact: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

/**
 * The serious and critical accessibility violations that axe finds in the current page, in the light and the dark
 * theme.
 */
export async function axeViolations(page: Page): Promise<string[]> {
  if ((await page.evaluate('typeof axe')) === 'undefined')
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const found: string[] = [];
  // The themes differ in colours only, so the other rules run once.
  for (const [colorScheme, rules] of [
    ['dark', { runOnly: ['color-contrast', 'link-in-text-block'] }],
    ['light', {}],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    const options = JSON.stringify({ ...rules, resultTypes: ['violations'], selectors: false });
    const violations = await page.evaluate<AxeViolation[]>(
      `axe.run(${options}).then((all) => all.violations)`,
    );
    for (const { id, impact, nodes } of violations) {
      if (impact !== 'serious' && impact !== 'critical') continue;
      const examples = nodes.slice(0, 2).map(({ html, failureSummary }) => `${html} ${failureSummary}`);
      found.push(`${id}, ${colorScheme}, ${nodes.length} elements: ${examples.join('\n')}`);
    }
  }
  return found;
}
