// Bundles the page that displays pictures of histories. With `--check`, it only verifies that the existing bundle is up
// to date.
import { fileURLToPath } from 'node:url';

import { bundlePage } from '../../tools/build/bundle-page.mjs';

await bundlePage({
  root: fileURLToPath(new URL('.', import.meta.url)),
  page: 'src/picture/page',
  target: 'src/picture/page.generated.ts',
  command: 'build-picture.mjs',
  hashes: true,
});
