import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative, sep } from 'node:path';

/** A package whose sources are changed. */
export interface MutatedPackage {
  readonly name: string;
  /** Files and folders of the package that are changed. */
  readonly parts: readonly string[];
  /** Packages whose unit tests run over this one too, those that are done sooner first. */
  readonly usedBy: readonly string[];
}

export const PACKAGES: readonly MutatedPackage[] = [
  { name: 'core', parts: ['src/raft', 'src/node'], usedBy: ['storage-fs', 'transport-ws', 'kv-server'] },
  { name: 'storage-fs', parts: ['src'], usedBy: ['kv-server'] },
  { name: 'replica', parts: ['src'], usedBy: ['kv-server'] },
  {
    name: 'kv-server',
    parts: [
      'src/machine',
      'src/service',
      'src/admission',
      'src/health',
      'src/server',
      'src/api/listener',
      'src/api/native',
      'src/api/http',
      'src/api/shared',
    ],
    usedBy: [],
  },
  {
    name: 'client',
    parts: [
      'src/connection',
      'src/client.ts',
      'src/wire',
      'src/keys/single-results.ts',
      'src/system/backoff.ts',
    ],
    usedBy: ['kv-server'],
  },
  { name: 'transport-ws', parts: ['src'], usedBy: ['kv-server'] },
];

/** One file that can be changed. */
export interface Source {
  readonly package: string;
  /** Below `packages/`, with slashes. */
  readonly file: string;
  readonly text: string;
}

/** Reads what can be changed of a package. `packages` is the directory of all packages. */
export function readSources(packages: string, { name, parts }: MutatedPackage): readonly Source[] {
  return parts
    .flatMap((part) => filesOf(join(packages, name, part)))
    .map((path) => ({ path, file: relative(packages, path).split(sep).join('/') }))
    .filter(({ file }) => isProduct(file))
    .map(({ path, file }) => ({ package: name, file, text: readFileSync(path, 'utf8') }))
    .sort((a, b) => (a.file < b.file ? -1 : 1));
}

function filesOf(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(path, name));
}

/** Whether a file is code of a node or a client: no test, no aid of tests, no command line, no list of exports. */
export function isProduct(file: string): boolean {
  return !/\/(testing|bench|cli)\/|\/(index|cli)\.ts$|\.(test|support|generated|d)\.ts$/.test(file);
}
