// Writes the repository's address into the packages, the Dockerfile and the chart before they are published:
// npx nx run tools:write-address. Do not commit the result.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { filesWithAddress } from './files-with-address.ts';
import { repositoryAddress } from './repository-address.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const repository = repositoryAddress(ROOT);
if (repository === null) {
  console.log('This checkout has no origin with a web address, so nothing was written.');
} else {
  for (const [path, text] of filesWithAddress(ROOT, repository)) writeFileSync(join(ROOT, path), text);
  console.log(`The packages, the Dockerfile and the chart now name ${repository}.`);
}
