// Bundles the command of a package, so that it starts without resolving and reading hundreds of modules. Run `node
// ../../tools/build/command/bundle.mjs` in a compiled package to write its dist/command.
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { crc32 } from 'node:zlib';

import { build } from 'esbuild';

/**
 * Builds a self-contained ES module for Node.js from the sources of the package at `root`. The Docker image extracts
 * its program.cjs from between the two markers in this module; see docker/image/assemble.mjs.
 */
export async function bundleStandalone(root, outfile) {
  const { program, files } = await bundleProgram(root, root, {
    // An older Node.js must be able to parse the whole file, or it would not get to the check of its version.
    target: 'es2022',
    banner: { js: versionCheckOf(root) },
    entryPoints: ['src/cli.ts'],
    conditions: ['@seaworthy/source'],
  });
  const text = `#!/usr/bin/env node
import { createRequire } from 'node:module';
const require = createRequire(import.meta.url);
const program =
// BEGIN program.cjs
${program};
// END program.cjs
await program(require, () => import.meta.url, (specifier) => import(specifier), require);
/*
${licencesOf(files).replaceAll('*/', '* /')}
*/
`;
  mkdirSync(dirname(outfile), { recursive: true });
  writeFileSync(outfile, text, { mode: 0o755 });
}

/** The statement with which the package's command refuses an older Node.js. */
function versionCheckOf(root) {
  const [command] = Object.values(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).bin);
  const check = /^if .*process\.versions\.node[^]*?^\}/m.exec(readFileSync(join(root, command), 'utf8'));
  if (check === null) throw new Error(`expected ${command} to check the version of Node.js`);
  return check[0];
}

/**
 * Writes a directory whose launch.cjs runs the command of the package at `root`. The bundle is made from the compiled
 * modules. If tsc changes those modules later, the launcher runs them instead of the bundle.
 */
export async function bundleLaunched(root, directory) {
  const { program, files } = await bundleProgram(root, directory, { entryPoints: ['dist/cli.js'] });
  mkdirSync(directory, { recursive: true });
  writeFileSync(
    join(directory, 'program.cjs'),
    `// The licences of the libraries within are in LICENSES.txt.\n${program}\n`,
  );
  writeFileSync(join(directory, 'LICENSES.txt'), `${licencesOf(files)}\n`);
  writeFileSync(join(directory, 'build-records.json'), JSON.stringify(buildRecordsOf(files, directory)));
  copyFileSync(new URL('launch.cjs', import.meta.url), join(directory, 'launch.cjs'));
}

/** The command as the text of one function, which launch.cjs in `directory` calls. */
async function bundleProgram(root, directory, options) {
  const { code, files } = await bundle(root, { ...options, plugins: [asScript(root, directory)] });
  const body = escapeComments(code.replace(/^#!.*\n/, ''));
  const program = `(async function (require, __urlOf, __import, __loadOnUse) {\n'use strict';\n${body}})`;
  return { program, files };
}

/** Names are not minified, so stack traces stay readable. */
async function bundle(root, options) {
  const { version, dependencies = {} } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const define = { SEAWORTHY_VERSION: JSON.stringify(version) };
  if ('bcryptjs' in dependencies) {
    // A worker thread runs this source text, which includes its licence; see service/auth/bcrypt.ts in the server.
    const library = createRequire(join(root, 'package.json')).resolve('bcryptjs');
    define.SEAWORTHY_BCRYPT_SOURCE = JSON.stringify(readFileSync(library, 'utf8'));
  }
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    define,
    legalComments: 'inline',
    // `ws` uses these optional packages if they are installed, and works without them otherwise.
    external: ['bufferutil', 'utf-8-validate'],
    logLevel: 'warning',
    ...options,
    plugins: [withoutLocales, ...options.plugins],
  });
  return { code: outputFiles[0].text, files: Object.keys(metafile.inputs).map((file) => join(root, file)) };
}

/**
 * Leaves out zod's translations. zod's `z` refers to all translations of its messages, which would make up an eighth of
 * the server's bundle. English is still included, because zod imports it separately.
 */
const withoutLocales = {
  name: 'without-locales',
  setup(plugin) {
    plugin.onLoad({ filter: /zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({ contents: 'export {};' }));
  },
};

/** Replaces syntax that is valid only in an ES module with uses of the arguments that launch.cjs passes. */
function asScript(root, directory) {
  return {
    name: 'as-script',
    setup(plugin) {
      plugin.onResolve({ filter: /^(node:|[a-z_0-9/]+$)/ }, (request) => {
        const { path, kind } = request;
        if (!isBuiltin(path) || request.namespace !== 'file') return undefined;
        if (mayLoadOnUse(request)) return { path, namespace: 'on-use' };
        return kind === 'require-call' ? { path, external: true } : { path, namespace: 'builtin' };
      });
      plugin.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
        contents: `module.exports = require(${JSON.stringify(path)});`,
      }));
      plugin.onLoad({ filter: /./, namespace: 'on-use' }, ({ path }) => ({
        contents: `module.exports = __loadOnUse(${JSON.stringify(path)});`,
      }));
      plugin.onLoad({ filter: /\.[jt]s$/ }, ({ path }) => {
        if (!path.startsWith(join(root, sep))) return undefined;
        // Each module keeps its own URL, because it uses the URL to find the programs of its worker threads.
        const contents = readFileSync(path, 'utf8')
          .replaceAll('import.meta.url', `__urlOf(${JSON.stringify(portablePath(directory, path))})`)
          .replaceAll('import.meta.resolve', 'require.resolve')
          .replaceAll(/\bawait import\((?!\s*['"])/g, 'await __import(');
        return { contents, loader: path.endsWith('.ts') ? 'ts' : 'js' };
      });
    },
  };
}

/** Whether a built-in module can be loaded lazily, because its importer only reads its properties. */
function mayLoadOnUse({ path, kind, importer }) {
  if (kind === 'require-call')
    return (
      /node_modules[\\/](?:ws|commander)[\\/]/.test(importer) &&
      /^(?:node:)?(?:https|tls|child_process)$/.test(path)
    );
  if (kind !== 'import-statement' || importer.includes('node_modules')) return false;
  const importsWhole = new RegExp(`import\\s+(?!type\\b|\\{)[^;]*['"]${path}['"]`);
  return !importsWhole.test(readFileSync(importer, 'utf8'));
}

/**
 * Escapes non-ASCII characters in comments, as esbuild already does in code. A single character beyond Latin-1 would
 * make V8 store the whole source with two bytes per character.
 */
function escapeComments(code) {
  const escape = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return code.replaceAll(/^\s*(?:\/?\*|\/\/).*$/gm, (line) => line.replaceAll(/[\u0080-\uffff]/g, escape));
}

/** The checksum of tsc's build record for each workspace package that contributed compiled files to the bundle. */
function buildRecordsOf(files, directory) {
  const outputs = files.flatMap((file) => /^.*[\\/]packages[\\/][^\\/]+[\\/]dist(?=[\\/])/.exec(file) ?? []);
  const records = [...new Set(outputs)].map((output) => join(output, '.tsbuildinfo'));
  return Object.fromEntries(
    records.map((file) => [portablePath(directory, file), crc32(readFileSync(file))]),
  );
}

/** Uses forward slashes, so that a bundle that was made on Windows also runs in a Linux container. */
function portablePath(from, to) {
  return relative(from, to).replaceAll(sep, '/');
}

/** The licences of all packages that contributed files to the bundle. */
export function licencesOf(files) {
  const roots = new Set(
    files.flatMap((file) => /^.*node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(file) ?? []),
  );
  return [...roots]
    .sort()
    .map((root) => {
      const { name, version, license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
      const texts = readdirSync(root)
        .filter((file) => /^(licen[cs]e|notice)/i.test(file))
        .map((file) => readFileSync(join(root, file), 'utf8').trim());
      return [`${name} ${version}, ${license}`, ...texts].join('\n\n');
    })
    .join(`\n\n${'-'.repeat(80)}\n\n`);
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  await bundleLaunched(process.cwd(), join(process.cwd(), 'dist', 'command'));
