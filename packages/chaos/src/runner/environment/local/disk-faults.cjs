'use strict';

/**
 * Preloaded into a node. While the file CHAOS_DISK_FILE exists, the node's writes take `delayMs` longer, or
 * fail with ENOSPC if `isFull`. Code that captured the functions of `node:fs` before this module ran is not
 * affected.
 */
const fs = require('node:fs');

const path = process.env.CHAOS_DISK_FILE;

function fault() {
  try {
    return JSON.parse(fs.readFileSync(path, 'utf8'));
  } catch {
    // The file is missing, or was just removed.
    return null;
  }
}

function noSpace(syscall) {
  const error = new Error(`ENOSPC: no space left on device, ${syscall}`);
  return Object.assign(error, { code: 'ENOSPC', errno: -28, syscall });
}

if (path !== undefined && path !== '') {
  for (const name of ['write', 'writev', 'fsync', 'fdatasync']) {
    const original = fs[name];
    const isWrite = name.startsWith('write');
    const faulty = (...args) => {
      const found = fs.existsSync(path) ? fault() : null;
      const done = args.at(-1);
      if (found === null || typeof done !== 'function') original(...args);
      else if (found.isFull && isWrite) setImmediate(done, noSpace(name));
      else setTimeout(() => original(...args), found.delayMs ?? 0);
    };
    // Keeps the properties that `promisify` relies on.
    fs[name] = Object.defineProperties(faulty, Object.getOwnPropertyDescriptors(original));
  }
  require('node:module').syncBuiltinESMExports();
}
