// Bundles the daemon and all its imports into one file, which Node.js can run without any dependencies. The rest of the
// container image is placed next to it: the `seaworthy` command (also as one file), the Dockerfile, and the programs
// that the Dockerfile runs.
import { copyFileSync, cpSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { bundleStandalone } from '../../tools/build/command/bundle.mjs';

const path = (name) => fileURLToPath(new URL(name, import.meta.url));

export async function bundleServer(outfile) {
  await bundleStandalone(path('.'), outfile);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await bundleServer(path('bundle/seaworthy-server.mjs'));
  await bundleStandalone(path('../client'), path('bundle/seaworthy.mjs'));
  cpSync(path('../../docker/image'), path('bundle/image'), { recursive: true });
  copyFileSync(path('../../tools/build/command/launch.cjs'), path('bundle/image/launch.cjs'));
  copyFileSync(path('../../docker/Dockerfile'), path('bundle/Dockerfile'));
}
