#!/usr/bin/env node
// Runs the bundled command in program.cjs, with V8's compile cache. bundle.mjs copies this launcher into the folder of
// program.cjs. The launcher is CommonJS, because starting Node's ES module loader would take a tenth of a short
// command's run time. It manages the cache itself, because the cache of `module.enableCompileCache` lacks the
// functions that V8 compiles only when they first run.
'use strict';
const { isAscii } = require('node:buffer');
const fs = require('node:fs');
const { dirname, isAbsolute, join } = require('node:path');
const { pathToFileURL } = require('node:url');
const { Script } = require('node:vm');
const { crc32 } = require('node:zlib');

const PROGRAM = join(__dirname, 'program.cjs');
const CACHE_NAME = /^[0-9a-f]+-[0-9a-f]+\.v8/;
const PRELOAD = /(?:^|\s)(?:--require|--import|-r)[ =](?:"[^"]*"|\S+)/g;
const MAX_CACHE_FILES = 32;
const CHECKSUM_BYTES = 4;
/** Node's exit code for a top-level `await` that never settles. */
const UNSETTLED = 13;

if (process.sourceMapsEnabled || process.env.NODE_V8_COVERAGE || isStale()) runModules();
else runBundle();

/** Whether tsc has compiled anything since the bundle was made. Published packages have no build records. */
function isStale() {
  const records = JSON.parse(fs.readFileSync(join(__dirname, 'build-records.json'), 'utf8'));
  return Object.entries(records).some(([name, checksum]) => {
    const path = join(__dirname, name);
    return fs.existsSync(path) && crc32(fs.readFileSync(path)) !== checksum;
  });
}

function runModules() {
  const entry = join(__dirname, '..', 'cli.js');
  // The Docker image has only the bundle, and not the modules.
  if (fs.existsSync(entry)) void import(pathToFileURL(entry).href);
  else runBundle();
}

function runBundle() {
  const onUnsettled = () => void (process.exitCode ??= UNSETTLED);
  process.once('beforeExit', onUnsettled);
  void compile()
    .runInThisContext()(
      require,
      (path) => pathToFileURL(join(__dirname, path)).href,
      (specifier) => import(specifier),
      loadOnUse,
    )
    .then(() => process.off('beforeExit', onUnsettled));
}

/**
 * This is a separate function, so that no closure keeps the source and the cache in memory for the lifetime of a
 * server.
 */
function compile() {
  const source = fs.readFileSync(PROGRAM);
  const cacheFile = attempt(() => cacheFileOf(source));
  const cachedData = cacheFile && attempt(() => readCache(cacheFile));
  const script = new Script(source.toString(isAscii(source) ? 'latin1' : 'utf8'), {
    filename: PROGRAM,
    cachedData,
  });
  if (cacheFile && (cachedData === undefined || script.cachedDataRejected)) saveLater(cacheFile, script);
  return script;
}

/**
 * Returns a stand-in for a built-in module, which loads the module when an export is first read. Loading a module can
 * take milliseconds, and most commands use only a few modules. The proxy is installed as the prototype, because esbuild
 * passes the prototype on to its wrapper of the module.
 */
function loadOnUse(name) {
  const get = (_, key, receiver) => {
    if (key === '__esModule') return undefined;
    const value = require(name)[key];
    Object.defineProperty(receiver, key, { value });
    return value;
  };
  return Object.create(new Proxy({}, { get }));
}

/** Ignores errors. The cache is optional, so a problem with it must never make a command fail. */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/**
 * Each subcommand has its own cache file, because a cache holds only the functions that ran. The file name includes a
 * checksum of the source, because V8 itself checks only the length of the source.
 */
function cacheFileOf(source) {
  const directory = process.env.NODE_DISABLE_COMPILE_CACHE ? undefined : cacheDirectory();
  if (directory === undefined) return undefined;
  const subcommand = /^[a-z]+$/.exec(process.argv[2] ?? '')?.[0];
  // Options that preload a module are ignored, because they change none of V8's flags.
  const options = process.env.NODE_OPTIONS?.replace(PRELOAD, '').trim() || undefined;
  const variant = [process.version, process.arch, process.execArgv, options, subcommand];
  return join(directory, `${crc32(source).toString(16)}-${crc32(JSON.stringify(variant)).toString(16)}.v8`);
}

function cacheDirectory() {
  // The Docker image ships with a cache, because its user has no home directory.
  const shipped = join(__dirname, 'compile-cache');
  if (fs.existsSync(shipped)) return shipped;
  const { XDG_CACHE_HOME, LOCALAPPDATA, HOME } = process.env;
  const caches = XDG_CACHE_HOME || LOCALAPPDATA || (HOME && join(HOME, '.cache'));
  return caches && isAbsolute(caches) ? join(caches, 'seaworthy') : undefined;
}

/**
 * V8 runs the code in a cache without verifying it. A cache is therefore used only if it is intact and no other user
 * could have written it.
 */
function readCache(file) {
  const descriptor = fs.openSync(
    file,
    fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK,
  );
  try {
    const stats = fs.fstatSync(descriptor);
    if (!stats.isFile() || !(isOwn(stats) || (stats.uid === 0 && isPrivate(stats)))) return undefined;
    const bytes = fs.readFileSync(descriptor);
    const data = bytes.subarray(0, -CHECKSUM_BYTES);
    return bytes.readUInt32LE(data.length) === crc32(data) ? data : undefined;
  } finally {
    fs.closeSync(descriptor);
  }
}

function isOwn(stats) {
  return process.geteuid === undefined || (stats.uid === process.geteuid() && isPrivate(stats));
}

function isPrivate(stats) {
  return (stats.mode & 0o022) === 0;
}

/**
 * Saves the cache after a command has succeeded, or when the command emits `seaworthy:loaded`. A program emits that
 * event before it changes V8's flags, because V8 rejects a cache that was made with different flags.
 */
function saveLater(file, script) {
  const save = (exitCode = 0) => {
    process.off('exit', save).off('seaworthy:loaded', save);
    if (exitCode === 0) attempt(() => writeCache(file, script));
  };
  process.on('exit', save).on('seaworthy:loaded', save);
}

function writeCache(file, script) {
  const directory = dirname(file);
  // Under sudo, HOME may belong to another user, who would be unable to remove the files that root created in it.
  const existing = [directory, dirname(directory), dirname(dirname(directory))].find(fs.existsSync);
  if (process.geteuid !== undefined && fs.statSync(existing).uid !== process.geteuid()) return;
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  const temporary = `${file}.${process.pid}`;
  const descriptor = fs.openSync(temporary, 'wx', 0o644);
  try {
    const data = script.createCachedData();
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32LE(crc32(data));
    fs.writeFileSync(descriptor, Buffer.concat([data, checksum]));
    fs.renameSync(temporary, file);
  } finally {
    fs.closeSync(descriptor);
    fs.rmSync(temporary, { force: true });
  }
  removeOldest(directory);
}

function removeOldest(directory) {
  const files = fs
    .readdirSync(directory)
    .filter((name) => CACHE_NAME.test(name))
    .map((name) => ({ path: join(directory, name), time: fs.statSync(join(directory, name)).mtimeMs }))
    .sort((a, b) => b.time - a.time);
  for (const { path } of files.slice(MAX_CACHE_FILES)) fs.rmSync(path);
}
