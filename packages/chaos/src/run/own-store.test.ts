import { readFile } from 'node:fs/promises';

import { ManualPage } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

const EXAMPLE = new URL('../../examples/own-store/test.mjs', import.meta.url);

it('the manual shows the example of a system of one’s own as it is', async () => {
  const samples = ManualPage.read('guides/test-your-system.md').blocks('js');
  expect(samples).toContain(await readFile(EXAMPLE, 'utf8'));
});
