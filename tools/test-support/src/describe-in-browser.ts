import { afterAll, afterEach, describe, expect } from 'vitest';

import { CHROMIUM_PATH, HAS_CHROMIUM, TestBrowser } from './test-browser.ts';

/** Tests that share a browser. Each fails if a page logs an error; all are skipped without Chromium. */
export function describeInBrowser(name: string, define: (browser: TestBrowser) => void): void {
  const title = HAS_CHROMIUM ? name : `${name} (skipped: no ${CHROMIUM_PATH}; set CHROMIUM_PATH)`;
  describe.skipIf(!HAS_CHROMIUM)(title, () => {
    const browser = new TestBrowser();
    afterEach(() => expect(browser.takeErrors(), 'errors in the console').toEqual([]));
    define(browser);
    // `afterAll` hooks run in reverse order, so the browser closes before the servers stop.
    afterAll(() => browser.close());
  });
}
