#!/usr/bin/env node
// Runs the bundled command in program.cjs beside this file, with V8's compile cache; bundle.mjs copies it there.
// It is CommonJS because Node's loader of ES modules takes a tenth of a short command's time to start. It keeps the
// cache itself because Node 20 has no `module.enableCompileCache`.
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
  // The image has only the bundle.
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

/** A function of its own, so that no closure keeps the bytes of the source and of the cache for a server's whole life. */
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
 * Stands for one of Node's modules, and loads it when an export is first read: each takes up to milliseconds, and most
 * commands use few. The proxy is the prototype, which esbuild passes on to its wrapper of the module.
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

/** The cache is optional: no failure of it may fail a command. */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/** A cache holds only the functions that ran, so each subcommand has its own. V8 compares no more of a source than its length. */
function cacheFileOf(source) {
  const directory = process.env.NODE_DISABLE_COMPILE_CACHE ? undefined : cacheDirectory();
  if (directory === undefined) return undefined;
  const subcommand = /^[a-z]+$/.exec(process.argv[2] ?? '')?.[0];
  // A preloaded module changes none of V8's flags.
  const options = process.env.NODE_OPTIONS?.replace(PRELOAD, '').trim() || undefined;
  const variant = [process.version, process.arch, process.execArgv, options, subcommand];
  return join(directory, `${crc32(source).toString(16)}-${crc32(JSON.stringify(variant)).toString(16)}.v8`);
}

function cacheDirectory() {
  // The image brings its cache along, for its user has no home.
  const shipped = join(__dirname, 'compile-cache');
  if (fs.existsSync(shipped)) return shipped;
  const { XDG_CACHE_HOME, LOCALAPPDATA, HOME } = process.env;
  const caches = XDG_CACHE_HOME || LOCALAPPDATA || (HOME && join(HOME, '.cache'));
  return caches && isAbsolute(caches) ? join(caches, 'seaworthy') : undefined;
}

/** A cache is code that V8 runs unverified: it is used only if it is intact and no other user could have written it. */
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
 * Saves the cache after a command has succeeded, or when it emits `seaworthy:loaded`. A program that changes V8's flags
 * emits that first, for V8 rejects a cache that was made under other flags.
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
  // Under sudo, HOME may be that of another user, who could not remove what root leaves there.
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
