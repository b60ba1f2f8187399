// Writes the repository's address into the packages, the Dockerfile and the chart before they are published:
// npx nx run tools:write-address. Do not commit the result.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { filesWithAddress } from './files-with-address.ts';
import { repositoryAddress } from './repository-address.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const repository = repositoryAddress(ROOT);
if (process.argv.length > 2) {
  console.error('write-address takes no arguments, so nothing was written.');
  process.exitCode = 2;
} else if (repository === null) {
  console.error('This checkout has no origin with a web address, so nothing was written.');
  process.exitCode = 1;
} else {
  for (const [path, text] of filesWithAddress(ROOT, repository)) writeFileSync(join(ROOT, path), text);
  console.log(`The packages, the Dockerfile and the chart now name ${repository}.`);
}
