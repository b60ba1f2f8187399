// A writable folder may hold files that a service needs, such as settings and source code, next to data from an earlier
// start. Old data would look like a violation. A compose file does not say which files are which, so the runner decides
// by looking at the files.
import { closeSync, lstatSync, openSync, readdirSync, readSync, type Dirent } from 'node:fs';
import { join, posix } from 'node:path';

import { runCommandSync } from '../../../process/run-command.ts';

/** A word in a path that marks a folder as a store's data. */
export const DATA_FOLDER =
  /data|(^|\/)var\/(lib|log)\/|(^|[/_.-])(db|logs?|store|storage|state|volumes?|wal)\d*$/i;
/** A word in a path that marks a folder as a service's input. */
export const INPUT_FOLDER =
  /(^|\/)(etc|conf|config|conf\.d|init|(script|cert|secret|migration|seed|fixture|import|plugin|asset)s?|ssl|tls|static|public|html|src)(\/|$)/i;
/** A file whose presence shows that the whole folder belongs to a store or to the runner. */
const STORE_MARKER =
  /^(PG_VERSION|WiredTiger|ibdata1|aria_log_control|MANIFEST-\d+|meta\.properties|node\.lock|history\.jsonl)$/;
/** A file or folder that only a running service writes. */
const STORED =
  /\.(rdb|aof|wal|snap|log|pid)$|^(nodes([-_.]?\d+)?\.conf|appendonlydir|version-2|mnesia|raft\.db)$/;
/** The name of a folder that a store writes. Source code may contain a folder of the same name. */
const STORE_FOLDER = /^(member|jetstream|raft)$|\.etcd$/;
const DATABASE_FILE = /\.(db|sqlite3?)(-wal|-shm|-journal)?$/;
const SOURCE_FILE =
  /\.(conf|cnf|cfg|config|ini|toml|ya?ml|xml|properties|env|hcl|acl|template|tmpl|pem|crt|key|jks|p12|sh|[sc]ql|[cm]?[jt]sx?|py|rb|php|pl|lua|go|rs|exs?|java|class|[jw]ar|dll|so|wasm|html|css)$|(conf|config|settings)\.json$|keyfile|^(myid|Caddyfile)$/i;
const PROJECT_FILE =
  /^(package\.json|requirements\.txt|pyproject\.toml|go\.mod|Cargo\.toml|Gemfile|composer\.json|pom\.xml)$/;
const DEPENDENCIES = /^(node_modules|vendor|site-packages|\.git)$/;
const PLACEHOLDER = /^\.(git)?(keep|ignore)$/;

/** The likely purpose of a folder, judging by the compose file. */
export type Purpose = 'data' | 'input' | 'unknown';

/** Paths are relative to the folder. */
export interface FolderContents {
  /** Whether the folder is for data, so that at most its settings and scripts are copied. */
  readonly isData: boolean;
  /** The files, links and folders to copy, each folder without its contents. */
  readonly entries: string[];
  /** The folders to copy with all that they hold. */
  readonly trees: string[];
  /** The files among `entries` that are not known to be settings or code. */
  readonly uncertain: string[];
  readonly leftOut: string[];
  /** The size of `entries`. */
  bytes: number;
}

/** Chooses what a run's copy of the folder holds. A missing folder has no contents. */
export function selectContents(folder: string, purpose: Purpose): FolderContents {
  const tracked = trackedFiles(folder);
  const isSource = (path: string): boolean =>
    SOURCE_FILE.test(posix.basename(path)) || isProgram(join(folder, path));
  const hasInput = (parent: string): boolean =>
    (list(join(folder, parent)) ?? []).some((entry) => {
      const path = posix.join(parent, entry.name);
      if (STORED.test(entry.name)) return false;
      if (entry.isDirectory()) return !isStore(list(join(folder, path))) && hasInput(path);
      return tracked.has(path) || entry.isSymbolicLink() || (entry.isFile() && isSource(path));
    });
  const top = list(folder);
  const isProject = top?.some(({ name }) => PROJECT_FILE.test(name)) === true;
  const isData =
    top?.length === 0 ||
    isStore(top) ||
    (!isProject && (purpose === 'data' || (purpose === 'unknown' && !hasInput('.'))));
  const contents: FolderContents = { isData, entries: [], trees: [], uncertain: [], leftOut: [], bytes: 0 };

  const visitFile = (path: string, inData: boolean): void => {
    const isKnown = isSource(path);
    if (!isKnown && (inData || (DATABASE_FILE.test(path) && !tracked.has(path)))) {
      contents.leftOut.push(path);
      return;
    }
    const size = lstatSync(join(folder, path), { throwIfNoEntry: false })?.size ?? 0;
    contents.entries.push(path);
    contents.bytes += size;
    if (!isKnown && size > 0) contents.uncertain.push(path);
  };
  const visitFolder = (parent: string, inData: boolean): void => {
    const entries = list(join(folder, parent));
    // The engine can copy a folder of keys even if the runner's user may not read it.
    if (entries === undefined && !inData && (parent === '.' || INPUT_FOLDER.test(parent)))
      contents.trees.push(parent);
    else if (entries === undefined || isStore(entries)) contents.leftOut.push(parent);
    else for (const entry of entries) visit(entry, parent, inData);
  };
  const visit = (entry: Dirent, parent: string, inData: boolean): void => {
    const { name } = entry;
    const path = posix.join(parent, name);
    if (STORED.test(name)) contents.leftOut.push(path);
    else if (entry.isFile()) visitFile(path, inData);
    else if (inData && !INPUT_FOLDER.test(path)) contents.leftOut.push(path);
    else if (entry.isSymbolicLink()) contents.entries.push(path);
    else if (DEPENDENCIES.test(name)) contents.trees.push(path);
    else if (entry.isDirectory()) {
      const mayBeData = STORE_FOLDER.test(name) || (parent === '.' && DATA_FOLDER.test(name));
      contents.entries.push(path);
      visitFolder(path, inData || (mayBeData && !hasInput(path)));
    }
  };
  visitFolder('.', isData);
  return contents;
}

export function isEmpty({ entries, trees }: FolderContents): boolean {
  return entries.length + trees.length === 0;
}

function isStore(entries: readonly Dirent[] = []): boolean {
  const has = (pattern: RegExp): boolean => entries.some(({ name }) => pattern.test(name));
  return has(STORE_MARKER) && !has(PROJECT_FILE);
}

/** Returns undefined for a folder that the runner's user may not read, which is common for a database's folder. */
function list(folder: string): Dirent[] | undefined {
  try {
    return readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !PLACEHOLDER.test(name));
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? [] : undefined;
  }
}

/** Recognizes a program by its first bytes, since some filesystems show every file as executable. */
function isProgram(file: string): boolean {
  const start = Buffer.alloc(4);
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, 'r');
    readSync(descriptor, start);
    return /^(#!|\x7fELF)/.test(start.toString('latin1'));
  } catch {
    return false;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** The files that Git tracks. The set is empty outside a repository, or if Git is not installed. */
function trackedFiles(folder: string): Set<string> {
  const { stdout, error } = runCommandSync(['git', '-C', folder, 'ls-files', '-z'], { timeoutMs: 10_000 });
  return new Set(error === undefined ? stdout.split('\0') : []);
}
