// Bundles the command of a package, which then starts without finding and reading hundreds of modules.
// `node ../../tools/build/command/bundle.mjs`, in a compiled package, writes its dist/command.
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { crc32 } from 'node:zlib';

import { build } from 'esbuild';

/**
 * One ES module that Node.js runs with nothing beside it, made of the sources of the package at `root`. The image takes
 * its program.cjs from between the two marks; see docker/image/assemble.mjs.
 */
export async function bundleStandalone(root, outfile) {
  const { program, files } = await bundleProgram(root, root, {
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

/**
 * A directory whose launch.cjs runs the command of the package at `root`. It is made of the compiled modules, and gives
 * way to them once tsc has changed them.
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
    // A thread runs this text, which has its licence in it; see service/auth/bcrypt.ts of the server.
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
    target: 'node20',
    define,
    legalComments: 'inline',
    // `ws` uses these where they are installed, and does without otherwise.
    external: ['bufferutil', 'utf-8-validate'],
    logLevel: 'warning',
    ...options,
    plugins: [withoutLocales, ...options.plugins],
  });
  return { code: outputFiles[0].text, files: Object.keys(metafile.inputs).map((file) => join(root, file)) };
}

/** zod's `z` refers to all translations of its messages, an eighth of the server's bundle. It imports English by itself. */
const withoutLocales = {
  name: 'without-locales',
  setup(plugin) {
    plugin.onLoad({ filter: /zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({ contents: 'export {};' }));
  },
};

/** Replaces what only a module can contain by the arguments that launch.cjs passes. */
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
        // A module keeps its own URL, by which it finds the programs of its threads.
        const contents = readFileSync(path, 'utf8')
          .replaceAll('import.meta.url', `__urlOf(${JSON.stringify(portablePath(directory, path))})`)
          .replaceAll('import.meta.resolve', 'require.resolve')
          .replaceAll(/\bawait import\((?!\s*['"])/g, 'await __import(');
        return { contents, loader: path.endsWith('.ts') ? 'ts' : 'js' };
      });
    },
  };
}

/** Whether the importer of one of Node's modules does nothing with it but read its properties. */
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

/** One character beyond Latin-1 makes V8 keep the whole source in two bytes a character. esbuild escapes those in code. */
function escapeComments(code) {
  const escape = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return code.replaceAll(/^\s*(?:\/?\*|\/\/).*$/gm, (line) => line.replaceAll(/[\u0080-\uffff]/g, escape));
}

/** The checksum of tsc's record of each package of the workspace that compiled files were taken from. */
function buildRecordsOf(files, directory) {
  const outputs = files.flatMap((file) => /^.*[\\/]packages[\\/][^\\/]+[\\/]dist(?=[\\/])/.exec(file) ?? []);
  const records = [...new Set(outputs)].map((output) => join(output, '.tsbuildinfo'));
  return Object.fromEntries(
    records.map((file) => [portablePath(directory, file), crc32(readFileSync(file))]),
  );
}

/** A bundle that was made on Windows also runs in a Linux container. */
function portablePath(from, to) {
  return relative(from, to).replaceAll(sep, '/');
}

/** The licences of all packages that files were taken from. */
function licencesOf(files) {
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
