// Bundles the live page. With `--check`, it only checks that the bundle is up to date.
import { fileURLToPath } from 'node:url';

import { bundlePage } from '../../tools/build/bundle-page.mjs';

await bundlePage({
  root: fileURLToPath(new URL('.', import.meta.url)),
  page: 'src/page',
  target: 'src/api/live/page-script.generated.ts',
  command: 'build-page.mjs',
  hashes: true,
});
