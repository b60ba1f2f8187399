// A preloaded module that makes Node.js on Linux report macOS, and hides the files and programs that macOS lacks.
// The kernel, the file system and the remaining programs are still those of Linux.
'use strict';
const { ChildProcess } = require('node:child_process');
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const { basename } = require('node:path');

const LINUX_FILES = /^\/(?:proc|sys|etc\/machine-id)(?:\/|$)/;
const LINUX_PROGRAMS = 'flock getent ip iptables nsenter prlimit setpriv ss tc unshare'.split(' ');
const MISSING = '/missing-on-macos';
const PRELOAD = `--require ${JSON.stringify(require.resolve('./imitate-macos.cjs'))}`;

Object.defineProperty(process, 'platform', { value: 'darwin' });

for (const name of ['access', 'exists', 'open', 'readdir', 'readFile', 'readlink', 'stat']) {
  hideFiles(fs, `${name}Sync`);
  if (name in fs.promises) hideFiles(fs.promises, name);
}
syncBuiltinESMExports();

// Every asynchronous start of a program goes through this method, including the start of a node for which the runner
// sets NODE_OPTIONS.
const { spawn } = ChildProcess.prototype;
ChildProcess.prototype.spawn = function (options) {
  const given = options.envPairs.find((pair) => pair.startsWith('NODE_OPTIONS=')) ?? 'NODE_OPTIONS=';
  return spawn.call(this, {
    ...options,
    file: LINUX_PROGRAMS.includes(basename(options.file)) ? MISSING : options.file,
    envPairs: [...options.envPairs.filter((pair) => pair !== given), `${given} ${PRELOAD}`],
  });
};

function hideFiles(owner, name) {
  const original = owner[name];
  owner[name] = (path, ...rest) => original(LINUX_FILES.test(String(path)) ? MISSING : path, ...rest);
}
