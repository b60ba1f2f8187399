// Makes one file of the daemon and everything it imports, which plain Node.js runs with nothing beside it, and puts the rest of its
// image next to it: the command `seaworthy`, also as one file, both in the form that starts from a compile cache, and the recipe.
import { copyFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { bundleLaunched, bundleStandalone } from '../../tools/build/command/bundle.mjs';

const path = (name) => fileURLToPath(new URL(name, import.meta.url));

export async function bundleServer(outfile) {
  await bundleStandalone(path('.'), outfile);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await bundleServer(path('bundle/seaworthy-server.mjs'));
  await bundleStandalone(path('../client'), path('bundle/seaworthy.mjs'));
  await bundleLaunched(path('.'), path('bundle/seaworthy-server'), { fromSources: true });
  await bundleLaunched(path('../client'), path('bundle/seaworthy'), { fromSources: true });
  copyFileSync(path('../../docker/Dockerfile'), path('bundle/Dockerfile'));
}
