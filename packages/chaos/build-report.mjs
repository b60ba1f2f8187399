// Bundles the report page and the live page; with `--check`, only verifies that the bundles are up to date.
import { fileURLToPath } from 'node:url';

import { bundlePage } from '../../tools/bundle-page.mjs';

const root = fileURLToPath(new URL('.', import.meta.url));
const command = 'build-report.mjs';

await bundlePage({
  root,
  page: 'src/report/page',
  target: 'src/report/page-script.generated.ts',
  command,
});
await bundlePage({
  root,
  page: 'src/scenarios/live/page',
  target: 'src/scenarios/live/page-script.generated.ts',
  command,
  hashes: true,
});
