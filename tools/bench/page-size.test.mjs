import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';

import { expect, it } from 'vitest';

import { bundleParts } from '../build/bundle-page.mjs';

it('the live page, with the views of the chaos runner, stays under 300 KB compressed', async () => {
  const folder = fileURLToPath(new URL('../../packages/chaos/src/seaworthy/live/page', import.meta.url));
  const { pageScript, pageStyle } = await bundleParts(folder);
  expect(gzipSync(pageScript + pageStyle).length).toBeLessThan(300_000);
});
