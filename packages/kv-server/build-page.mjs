// Bundles the live page; with `--check`, only looks whether the bundle is fresh.
import { fileURLToPath } from 'node:url';

import { bundlePage } from '../../tools/build/bundle-page.mjs';

await bundlePage({
  root: fileURLToPath(new URL('.', import.meta.url)),
  page: 'src/page',
  target: 'src/api/live/page-script.generated.ts',
  command: 'build-page.mjs',
  hashes: true,
});
