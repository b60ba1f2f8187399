// Packs every package into a folder, for projects that install without a registry: node tools/pack.mjs FOLDER
//
// In these archives, the packages list each other as optional peer dependencies. A package manager then takes them from
// the project, and never from a registry. pnpm and Yarn would look up an ordinary dependency in the registry, even if
// the project has its archive.
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { publishedFiles } from './build/published-files.mjs';

const PACKAGES = fileURLToPath(new URL('../packages', import.meta.url));

const [folder, ...rest] = process.argv.slice(2);
if (folder === undefined || folder.startsWith('-') || rest.length > 0) {
  console.error('Usage: node tools/pack.mjs FOLDER');
  process.exit(2);
}

const staging = mkdtempSync(join(tmpdir(), 'seaworthy-pack-'));
try {
  const names = readdirSync(PACKAGES).filter((name) => existsSync(join(PACKAGES, name, 'package.json')));
  for (const name of names) stage(join(PACKAGES, name), join(staging, name));
  execSync(`npm pack --loglevel=error ${names.map((name) => `./${name}`).join(' ')}`, { cwd: staging });
  mkdirSync(folder, { recursive: true });
  for (const name of readdirSync(staging).filter((file) => file.endsWith('.tgz'))) {
    const archive = readFileSync(join(staging, name));
    // Put a hash into the name, because Yarn caches an archive by its path, and all commits between two releases have
    // the same version.
    const hash = createHash('sha256').update(archive).digest('hex').slice(0, 8);
    const path = join(folder, name.replace(/\.tgz$/, `-${hash}.tgz`));
    writeFileSync(path, archive);
    console.log(path);
  }
} finally {
  rmSync(staging, { recursive: true, force: true });
}

function stage(from, to) {
  const { scripts, ...manifest } = JSON.parse(readFileSync(join(from, 'package.json'), 'utf8'));
  execSync(scripts.prepack, { cwd: from, stdio: 'inherit' });
  for (const path of ['README.md', 'LICENSE', ...publishedFiles(from)])
    cpSync(join(from, path), join(to, path));
  writeFileSync(join(to, 'package.json'), `${JSON.stringify(forArchive(manifest), null, 2)}\n`);
}

function forArchive({ dependencies = {}, ...manifest }) {
  const isOwn = ([name]) => name.startsWith('@seaworthy/');
  const own = Object.entries(dependencies).filter(isOwn);
  return {
    ...manifest,
    devDependencies: undefined,
    // Yarn would keep the package in a zip file, from which no other process can be started.
    preferUnplugged: true,
    dependencies: Object.fromEntries(Object.entries(dependencies).filter((entry) => !isOwn(entry))),
    peerDependencies: { ...manifest.peerDependencies, ...Object.fromEntries(own) },
    peerDependenciesMeta: {
      ...manifest.peerDependenciesMeta,
      ...Object.fromEntries(own.map(([name]) => [name, { optional: true }])),
    },
  };
}
