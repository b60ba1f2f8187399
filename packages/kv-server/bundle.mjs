// Makes one file of the daemon and everything it imports, which plain Node.js runs with nothing beside it, and puts the rest of its
// image next to it: the command `seaworthy`, also as one file, and the recipe.
import { appendFileSync, copyFileSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { build } from 'esbuild';

const { version } = JSON.parse(readFileSync(new URL('package.json', import.meta.url), 'utf8'));

// A thread runs this text, which has its licence in it; see service/auth/bcrypt.ts.
const bcryptSource = readFileSync(createRequire(import.meta.url).resolve('bcryptjs'), 'utf8');

// Some of the packages within are CommonJS and ask for Node's own modules at run time.
const banner = `import { createRequire as __createRequire } from 'node:module';
const require = __createRequire(import.meta.url);`;

export async function bundleServer(outfile) {
  await bundle('src/cli.ts', outfile);
}

async function bundle(entry, outfile) {
  const { metafile } = await build({
    entryPoints: [fileURLToPath(new URL(entry, import.meta.url))],
    outfile,
    bundle: true,
    metafile: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    conditions: ['@seaworthy/source'],
    define: {
      SEAWORTHY_VERSION: JSON.stringify(version),
      SEAWORTHY_BCRYPT_SOURCE: JSON.stringify(bcryptSource),
    },
    banner: { js: banner },
    legalComments: 'inline',
    // `ws` uses these where they are installed, and does without otherwise.
    external: ['bufferutil', 'utf-8-validate'],
    logLevel: 'warning',
  });
  appendFileSync(outfile, `\n/*\n${licencesOf(Object.keys(metafile.inputs)).replaceAll('*/', '* /')}\n*/\n`);
}

/** The licences of all packages that files were taken from. */
function licencesOf(files) {
  const roots = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []));
  return [...roots]
    .sort()
    .map((root) => {
      const {
        name,
        version: release,
        license,
      } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
      const texts = readdirSync(root)
        .filter((file) => /^(licen[cs]e|notice)/i.test(file))
        .map((file) => readFileSync(join(root, file), 'utf8').trim());
      return [`${name} ${release}, ${license}`, ...texts].join('\n\n');
    })
    .join(`\n\n${'-'.repeat(80)}\n\n`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await bundleServer(fileURLToPath(new URL('bundle/seaworthy-server.mjs', import.meta.url)));
  await bundle('../client/src/cli.ts', fileURLToPath(new URL('bundle/seaworthy.mjs', import.meta.url)));
  copyFileSync(
    new URL('../../docker/Dockerfile', import.meta.url),
    new URL('bundle/Dockerfile', import.meta.url),
  );
}
