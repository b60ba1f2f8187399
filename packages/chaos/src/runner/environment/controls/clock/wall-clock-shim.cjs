'use strict';
// Stands in for libfaketime in a Node.js process. Preloaded with `node --require`; follows the file `setting` in the
// folder that CHAOS_CLOCK_FOLDER names. The test has not asked for this module, so it replaces the wall clock alone:
// timers and the monotonic clock remain those of Node.js.
//
// Launchers such as npm load it too. So that the runner can tell them from the server, each process copies the setting
// that it has taken up to `taken-by-<pid>`. A process with a server socket also copies it to `taken-by-server`.

const { renameSync, writeFileSync } = require('node:fs');
const threads = require('node:worker_threads');

const { createClocks, follow, installInWorkers, installWall, realHost } = require('./clock-shim.cjs');

const SERVER_POLL_MS = 200;

/** Returns the function that leaves the evidence for a setting. */
function createWitness(folder, host) {
  const { pid } = process;
  const draft = `${folder}/draft-${pid}-${threads.threadId}`;
  let taken;
  let isServer = false;
  const write = (name) => {
    try {
      writeFileSync(draft, taken);
      renameSync(draft, `${folder}/taken-by-${name}`);
    } catch {
      // The process may not write there. Its faults then lack evidence.
    }
  };
  const watch = host.setInterval(() => {
    isServer = process.getActiveResourcesInfo?.().some((kind) => /^(TCPServer|UDP)Wrap$/.test(kind));
    if (!isServer) return;
    host.clearTimeout(watch);
    write('server');
  }, SERVER_POLL_MS);
  watch.unref();
  return (text) => {
    taken = text;
    if (threads.isMainThread) write(pid);
    if (isServer) write('server');
  };
}

const parent = threads.getEnvironmentData(module.filename);
const folder = parent?.folder ?? process.env.CHAOS_CLOCK_FOLDER;
if (folder) {
  const host = realHost();
  const clocks = follow(`${folder}/setting`, createClocks(host), host, createWitness(folder, host));
  installWall(clocks);
  // Programs add `performance.now()` to it for a finer wall time.
  const offsetAtStartMs = parent?.offsetAtStartMs ?? clocks.wallOffsetAt(host.wallNow());
  const { performance } = globalThis;
  if (offsetAtStartMs !== 0) {
    const value = performance.timeOrigin + offsetAtStartMs;
    Object.defineProperty(performance, 'timeOrigin', { value, configurable: true });
  }
  installInWorkers(threads, module.filename, () => ({ folder, offsetAtStartMs }));
  require('node:module').syncBuiltinESMExports();
}
