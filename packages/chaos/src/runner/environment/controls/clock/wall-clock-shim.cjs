'use strict';
// Replaces libfaketime in a Node.js process. It is preloaded with `node --require`, and follows the file `setting` in
// the folder that CHAOS_CLOCK_FOLDER names. The test has not asked for this module, so it replaces only the wall clock.
// Timers and the monotonic clock are left unchanged.
//
// Launchers such as npm load this module too, and the runner must distinguish them from the server. Each process
// therefore copies the setting that it has applied to the file `taken-by-<pid>`. A process with a server socket also
// copies it to `taken-by-server`.

const { renameSync, writeFileSync } = require('node:fs');
const threads = require('node:worker_threads');

const { createClocks, follow, installInWorkers, installWall, realHost } = require('./clock-shim.cjs');

const SERVER_POLL_MS = 200;

/** Returns a function that records that this process has applied a setting. */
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
      // The process may not be allowed to write to the folder. Its clock faults then cannot be confirmed.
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
  // Shift `performance.timeOrigin` too, because programs add `performance.now()` to it to get a more precise wall time.
  const offsetAtStartMs = parent?.offsetAtStartMs ?? clocks.wallOffsetAt(host.wallNow());
  const { performance } = globalThis;
  if (offsetAtStartMs !== 0) {
    const value = performance.timeOrigin + offsetAtStartMs;
    Object.defineProperty(performance, 'timeOrigin', { value, configurable: true });
  }
  installInWorkers(threads, module.filename, () => ({ folder, offsetAtStartMs }));
  require('node:module').syncBuiltinESMExports();
}
