// Bundles the report page and the live page; with `--check`, only verifies that the bundles are up to date.
import { fileURLToPath } from 'node:url';

import { bundlePage } from '../../tools/build/bundle-page.mjs';

const root = fileURLToPath(new URL('.', import.meta.url));
const command = 'build-report.mjs';

await bundlePage({
  root,
  page: 'src/runner/report/page',
  target: 'src/runner/report/page-script.generated.ts',
  command,
});
await bundlePage({
  root,
  page: 'src/seaworthy/live/page',
  target: 'src/seaworthy/live/page-script.generated.ts',
  command,
  hashes: true,
});
